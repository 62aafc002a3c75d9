#!/usr/bin/env bash
# These commands wrote the fixtures, with the journald of aaf7e676 (0.6.0) and zkCli.sh on the PATH,
# and the address of an empty ZooKeeper in ZOOKEEPER.
# They stand for the files of that release's users, so never write them again.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -r "$work"' EXIT
cd "$work"
cat "$here/journald.yaml" - >journald.yaml <<EOF
zookeeper: {servers: ["$ZOOKEEPER"]}
observe: {zookeeper: {path: /locks, group: locks}}
EOF
export JOURNALD_LISTEN=127.0.0.1:18487 JOURNALD_SERVER=http://127.0.0.1:18487 USER=alice NODE_NAME=host-1

await() { until [[ $(journald "${@:2}" 2>&1) =~ $1 ]]; do sleep 0.5; done; }
serve() { env "$@" journald serve --config journald.yaml & server=$!; await ', 0s behind' status; }
stop() { kill "$@"; wait "$@" || true; }

# lead GROUP NAME SESSION lets a candidate lead the component of its name.
lead() {
	journald publish join "$1" candidate="$2" incarnation="$3" components="$2"
	journald publish grant "$1/$2" candidate="$2" session="$3"
	journald publish confirm "$1/$2" candidate="$2" session="$3" address="$2:80"
}

# Three leaders stop in order. "preview-1" is optional, "stopped" pages for good, and "back" until it leads again.
pages() {
	for name in preview-1 stopped back; do
		lead "shop$1" $name S1
		journald publish revoke "shop$1/$name" session=S1 reason=shutdown
		journald publish leave "shop$1" candidate=$name incarnation=S1
	done
	for name in stopped back; do await NoLeader get events "shop$1/$name"; done
	lead "shop$1" back S2
	await '"led": true' get events "shop$1/back" -o json
}

# One job misses its deadline, and a tick of another gives up.
cron() {
	journald run "jobs/backup$1" --name "cron$1" --once-per 2s --alert-after 5s -- true
	await RunFailed get events "jobs/backup$1"
	journald run "jobs/report$1" --name "cron$1" --once-per 2s -- true
	sleep 2
	echo '#!/missing' >broken && chmod +x broken
	journald run "jobs/report$1" --name "cron$1" --once-per 2s -- ./broken || true
	await "\"gaveUp\": \{[^}]*report$1" get events jobs -o json
}

# hold NAME USE holds a lock in ZooKeeper until the observer has noted that use.
hold() {
	{
		printf 'create /locks\ncreate /locks/%s\ncreate -e -s /locks/%s/lock- node-1\n' "$1" "$1"
		await "\"use\": \"$2\"" get events "locks/$1" -o json
		echo quit
	} | zkCli.sh -server "$ZOOKEEPER" || true # it fails if /locks exists
}

# A lock that is held briefly is a mutex. One that is held for a minute is an election, whose end pages.
locks() {
	hold "mutex$1" mutex
	hold "election$1" election
	await NoLeader get events "locks/election$1"
}

# Each story is once before the cut, and so in the snapshots, and once after it.
stories() { pages "$1"; cron "$1"; locks "$1"; stop $server; }
serve JOURNALD_RETENTION_KEEP=0s
stories 1
serve
await 'only copy' status
stories 2

journald verify --file archive -o json >verified.json
python3 -m zipfile -c "$here/data.zip" verified.json data archive
python3 -m zipfile -c "$here/archive.zip" verified.json archive
