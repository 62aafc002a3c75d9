#!/usr/bin/env bash
# These commands wrote the fixtures, with the journald of 153b2963 (0.5.0) on the PATH,
# and the address of an empty ZooKeeper in ZOOKEEPER.
# They stand for the files of that release's users, so never write them again.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -r "$work"' EXIT
cd "$work"
cat "$here/journald.yaml" - >journald.yaml <<EOF
  - {name: shop1, targets: [{name: znode, kind: zk, layout: json, path: "/shop1/{component}"}]}
  - {name: shop2, targets: [{name: znode, kind: zk, layout: json, path: "/shop2/{component}"}]}
zookeeper: {servers: ["$ZOOKEEPER"]}
EOF
export JOURNALD_LISTEN=127.0.0.1:18486 JOURNALD_SERVER=http://127.0.0.1:18486 USER=alice NODE_NAME=host-1

await() { until [[ $(journald "${@:2}" 2>&1) =~ $1 ]]; do sleep 0.5; done; }
serve() { env "$@" journald serve --config journald.yaml & server=$!; await ', 0s behind' status; }
stop() { kill "$@"; wait "$@" || true; }

# report GROUP NAME [MEMBERS] sends a lock report twice, so that the second has a valid cursor.
report() {
	local cursor=
	for _ in 1 2; do
		answer=$(curl -fsS --noproxy '*' "$JOURNALD_SERVER/v1/groups/$1/components/web/lock" \
			-d '{"candidate":"'"$2"'","incarnation":"1","address":"'"$2"':80","cursor":"'"$cursor"'"'"${3-}"'}')
		cursor=$(sed -E 's/.*"cursor":"([^"]*)".*/\1/' <<<"$answer")
	done
}
holds() { echo ',"session":"S'"$1"'","lock":{"kind":"zk","revision":'"$1"'}'; }

# Four leaders get znodes with an owner, and "working" keeps its own. Time ends two elections: "stopped"
# after its revoke, and "left" after a mere leave, with an open term. An operator ends "forgotten".
elections() {
	for name in working stopped left forgotten; do
		journald publish join "shop$1" candidate=$name incarnation=1 components=$name
		journald publish grant "shop$1/$name" candidate=$name session=S1
		journald publish confirm "shop$1/$name" candidate=$name session=S1 address=$name:80
	done
	journald publish revoke "shop$1/stopped" session=S1 reason=shutdown
	journald publish revoke "shop$1/forgotten" session=S1 reason=lost
	for name in stopped left forgotten; do journald publish leave "shop$1" candidate=$name incarnation=1; done
	journald forget "shop$1/forgotten" --reason uninstalled
}

# Two processes report one lock, and then both die. The former leader departs, and the other stays silent.
holders() {
	for term in 1 2; do report "locks$1" "node-$term" "$(holds $term)"; done
	journald publish ready "locks$1/web" session=S1 ready=true reason=still-holds-lock --wait stored
	await TwoHolders get events "locks$1"
	await '"departed": true' get events "locks$1" -o json
}

# The znodes of the ended elections are deleted.
cleanup() { for name in stopped left forgotten; do await '"retires": true' get events "shop$1/$name" -o json; done; }

# A job is forgotten within its period.
cron() {
	journald run "jobs/backup$1" --name "cron$1" --once-per 24h -- true
	journald forget "jobs/backup$1" --reason uninstalled
}

# Each story is once before the cut, and so in the snapshots, and once after it.
stories() { elections "$1"; cron "$1"; holders "$1"; cleanup "$1"; stop $server; }
serve JOURNALD_RETENTION_KEEP=0s
stories 1
serve
await 'only copy' status
stories 2

journald verify --file archive -o json >verified.json
python3 -m zipfile -c "$here/data.zip" verified.json data archive
python3 -m zipfile -c "$here/archive.zip" verified.json archive
