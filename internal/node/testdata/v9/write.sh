#!/usr/bin/env bash
# These commands wrote the fixtures, with the journald of d1307a62 (0.8.0) on the PATH.
# They stand for the files of that release's users, so never write them again.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill -9; wait; rm -r "$work"' EXIT
cd "$work"
cp "$here/journald.yaml" .
export JOURNALD_LISTEN=127.0.0.1:18488 JOURNALD_SERVER=http://127.0.0.1:18488
export USER=alice NODE_NAME=host-1 HOME=$work XDG_STATE_HOME=$work

await() { until [[ $(journald "${@:2}" 2>&1) =~ $1 ]]; do sleep 0.5; done; }
serve() { env "$@" journald serve --config journald.yaml & server=$!; await ', 0s behind' status; }
stop() { kill "$@"; wait "${@: -1}" || true; }
publish() { journald publish "$@" || test $? = 5; } # 5: stored without an effect

# lead GROUP CANDIDATE SESSION [MEMBER...] lets a candidate lead the component web.
lead() {
	publish grant "$1/web" candidate="$2" session="$3" 'follows=*' "${@:4}"
	publish confirm "$1/web" candidate="$2" session="$3" address="$2:80"
}

# join GROUP CANDIDATE INCARNATION
join() { publish join "$1" candidate="$2" incarnation="$3" components=web; }

# The term stays with the former process of a restarted leader.
restart() {
	join "shop$1" node-1 one
	lead "shop$1" node-1 S1
	sleep 2
	join "shop$1" node-1 two
}

# A lower revision of a role is refused, and the agent of the leader then can't vouch for it.
role() {
	lead "db$1" node-1 S1 lock.kind=role lock.revision=7
	publish grant "db$1/web" candidate=node-2 session=S2 lock.kind=role lock.revision=3
	publish ready "db$1/web" session=S1 ready=false reason='role not known: no answer'
}

# A candidate wins three times while it fails its checks, and a pause withdraws the transfer that its successor ignores.
unfit() {
	for name in node-1 node-2; do join "locks$1" $name one; done
	publish health "locks$1" candidate=node-1 incarnation=one check=disk status=fail run=1
	for n in 1 2 3; do
		lead "locks$1" node-1 A$n
		lead "locks$1" node-2 B$n
	done
	publish transfer "locks$1/web" to=node-1 force=true actor=alice reason=maintenance
	await B3 get events "locks$1" --kind yield -o json
	journald pause "locks$1" --reason maintenance --actor alice
}

# A replica claims its own lock in a managed group.
outside() { journald publish grant "jobs/cron$1" candidate=old-1 session=S1 'follows=*' || test $? = 1; } # 1: refused as a term

# Each story is once before the cut, and so in the snapshots, and once after it.
stories() { restart "$1"; role "$1"; unfit "$1"; outside "$1"; sleep 1; stop $server; }
serve JOURNALD_RETENTION_KEEP=0s
stories 1
serve
await 'only copy' status
stories 2

journald verify --file archive -o json >verified.json
python3 -m zipfile -c "$here/data.zip" verified.json data archive
python3 -m zipfile -c "$here/archive.zip" verified.json archive
