#!/usr/bin/env bash
# These commands wrote the fixtures, with the journald of 0f9ede49 (0.2.0) on the PATH.
# They stand for the files of that release's users, so never write them again.
#
#   write.sh data.zip 0 data archive
#   write.sh archive.zip 25000 archive    # an archive takes a snapshot only after so many records
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -r "$work"' EXIT
cd "$work"
cp "$here/journald.yaml" .
export JOURNALD_LISTEN=127.0.0.1:18486 JOURNALD_SERVER=http://127.0.0.1:18486 USER=alice

await() { until [[ $(journald "${@:2}" 2>&1) =~ $1 ]]; do sleep 0.1; done; }
serve() { env "$@" journald serve --config journald.yaml & server=$!; await ', 0s behind' status; }
stop() { kill "$@"; wait "$@" || true; }
publish() { journald publish "$@" || test $? = 5; } # 5: stored without an effect
grant() { publish grant "shop/$1" "candidate=node-$2" "session=S$2" "${@:3}"; }
confirm() { publish confirm "shop/$1" "candidate=node-$2" "session=S$2" "address=http://node-$2:8080"; }
term() { grant "$@"; confirm "$@"; }

external() {
	term "locked$1" 2 lock.kind=lease lock.revision=12
	term "locked$1" 1 lock.kind=lease lock.revision=11 # late, with a revision
	term "follows$1" 2 follows=S1
	term "follows$1" 1 # late, and it wins by these rules
	term "follows$1" 2 follows=S1
	term "dated$1" 2
	publish -f - <<<'{"specversion":"1.0","id":"late'"$1"'","source":"candidate/node-1","type":"leadership.grant.v1","subject":"shop/dated'"$1"'","time":"'"$(date -u -d '1 minute ago' +%FT%TZ)"'","data":{"candidate":"node-1","session":"S1"}}'
	confirm "overtaken$1" 1
	grant "overtaken$1" 1 lock.kind=lease lock.revision=5
	publish revoke "shop/revoked$1" session=S1 reason=lost
	term "revoked$1" 1
}

agent() {
	touch "$1.ok"
	cat >"$1.yaml" <<-END
		{server: "$JOURNALD_SERVER", group: jobs, components: [cron], candidate: $1, address: "http://$1", election: managed,
		 checks: [{name: file, kind: exec, period: 500ms, deadline: 500ms, settings: {command: [test, -e, $1.ok]}}],
		 probe: {paths: [.]}, hooks: {onGranted: {command: ["true"]}, onRevoked: {command: ["true"]}}}
	END
	journald agent --config "$1.yaml" &
}

# The first candidate yields for its health, and the second still leads when journald stops.
managed() {
	agent "$1"
	local first=$!
	await "confirmed +$1" get leaders jobs
	agent "$2"
	rm "$1.ok"
	await "confirmed +$2" get leaders jobs
	stop $first
	stop $server
	kill -9 $!
}

serve JOURNALD_RETENTION_KEEP=0s
seq -f '{"specversion":"1.0","id":"%g","source":"candidate/a","type":"leadership.leave.v1","subject":"shop","data":{"candidate":"a","incarnation":"1"}}' "$2" |
	publish -f - --wait stored >/dev/null
external 1
managed job-1 job-2
serve
await 'only copy' status
external 2
managed job-3 job-4

journald verify --file archive -o json >verified.json
python3 -m zipfile -c "$here/$1" verified.json "${@:3}"
