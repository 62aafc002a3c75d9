#!/usr/bin/env bash
# These commands wrote the fixtures, with the journald of ee7c84f1 (0.7.0) on the PATH.
# They stand for the files of that release's users, so never write them again.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill -9; wait; rm -r "$work"' EXIT
cd "$work"
cp "$here/journald.yaml" .
export JOURNALD_LISTEN=127.0.0.1:18488 JOURNALD_SERVER=http://127.0.0.1:18488 JOURNALD_NATS_LISTEN=127.0.0.1:18489
export USER=alice NODE_NAME=host-1

await() { until [[ $(journald "${@:2}" 2>&1) =~ $1 ]]; do sleep 0.5; done; }
serve() { env "$@" journald serve --config journald.yaml & server=$!; await ', 0s behind' status; }
stop() { kill "$@"; wait "${@: -1}" || true; }
publish() { journald publish "$@" || test $? = 5; } # 5: stored without an effect

# lead GROUP COMPONENT SESSION lets the candidate of the component's name lead, and confirm that it is ready.
lead() {
	publish grant "$1/$2" candidate="${2%/*}" session="$3"
	publish confirm "$1/$2" candidate="${2%/*}" session="$3" address="${2%/*}:80" ready=true
}

# Three leaders stop. "preview-1/web" is optional, "muted" stays muted, and the page of "overdue" is delivered when its mute ends.
mutes() {
	for name in preview-1/web muted overdue; do lead "shop$1" $name S1; done
	journald mute "shop$1/muted" --for 876000h --actor alice
	journald mute "shop$1/overdue" --for 1h --actor alice
	for name in preview-1/web muted overdue; do publish revoke "shop$1/$name" session=S1 reason=shutdown; done
	for name in muted overdue; do await NoLeader get events "shop$1/$name"; done
	journald unmute "shop$1/overdue" --actor alice
}

# report GROUP sends a lock report twice, so that the second has a valid cursor.
report() {
	local cursor=
	for _ in 1 2; do
		answer=$(curl -fsS --noproxy '*' "$JOURNALD_SERVER/v1/groups/$1/components/web/lock" \
			-d '{"candidate":"node-1","incarnation":"1","address":"node-1:80","session":"S1","cursor":"'"$cursor"'"}')
		cursor=$(sed -E 's/.*"cursor":"([^"]*)".*/\1/' <<<"$answer")
	done
}

# Notes begin and end the silence of a lock's holder.
silence() {
	report "locks$1"
	await 'has been silent' get events "locks$1" -o json
	report "locks$1"
	await '"until"' get events "locks$1" --kind watch -o json
}

# agent COMPONENT NAME starts a candidate of the managed group.
agent() {
	cat >"$2.yaml" <<-END
		{server: "$JOURNALD_SERVER", group: jobs, components: [$1], candidate: $2, address: "http://$2", election: managed,
		 probe: {off: true}, hooks: {onGranted: {command: ["true"]}, onRevoked: {command: ["true"]}}}
	END
	journald agent --config "$2.yaml" &
}

# A leader dies, and its revoke and the standby's grant are stored separately. Then that one dies too, and a note records its lapse.
lapses() {
	agent "cron$1" "first$1"
	local first=$!
	await "confirmed +first$1" get leaders jobs
	agent "cron$1" "second$1"
	await "second$1" get candidates jobs
	stop -9 $first
	await "confirmed +second$1" get leaders jobs
	stop -9 $!
	await '"vacant": "lapsed"' get events "jobs/cron$1" -o json
}

# join GROUP NAME publishes straight to NATS and states no rules, like a client of 0.2.0.
join() {
	local event='{"specversion":"1.0","id":"'$1'","source":"candidate/'$2'","type":"leadership.join.v1","subject":"'$1'",'
	event+='"data":{"candidate":"'$2'","incarnation":"1","components":["web"]}}'
	exec 3<>"/dev/tcp/${JOURNALD_NATS_LISTEN/://}"
	printf 'CONNECT {}\r\nPUB leadership.%s._.join %d\r\n%s\r\n' "$1" ${#event} "$event" >&3
	await "$2" get candidates "$1"
	exec 3>&-
}

# By the rules of such a client a late grant wins. So the group gets a second fold, and a yield is relayed.
relay() {
	publish grant "late$1/web" candidate=node-b session=S2 follows=S1
	publish confirm "late$1/web" candidate=node-b session=S2 address=node-b:80
	publish grant "late$1/web" candidate=node-a session=S1
	publish transfer "late$1/web" to=node-a force=true actor=alice reason=maintenance
	await '"relayed": true' get events "late$1" --kind yield -o json
}

# Each story is once before the cut, and so in the snapshots, and once after it.
stories() { mutes "$1"; silence "$1"; lapses "$1"; relay "$1"; stop $server; }
serve JOURNALD_RETENTION_KEEP=0s
for group in late1 late2; do join $group node-a; join $group node-b; done # later, retention sends them to the gateway
stories 1
serve
await 'only copy' status
stories 2

journald verify --file archive -o json >verified.json
python3 -m zipfile -c "$here/data.zip" verified.json data archive
python3 -m zipfile -c "$here/archive.zip" verified.json archive
