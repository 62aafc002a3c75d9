#!/usr/bin/env bash
# These commands wrote the fixtures, with the journald of bca89ea (0.1.0) on the PATH.
# They stand for the files of that release's users, so never write them again.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -r "$work"' EXIT
cd "$work"
cp "$here/journald.yaml" .
export JOURNALD_LISTEN=127.0.0.1:18482 JOURNALD_SERVER=http://127.0.0.1:18482 USER=alice

await() { until [[ $(journald "${@:2}" 2>&1) =~ $1 ]]; do sleep 0.1; done; }
serve() { journald serve --config journald.yaml & server=$!; await takeover get events; }
stop() { kill "$@"; wait "$@" || true; }
publish() { journald publish "$@" || test $? = 5; } # 5: stored without an effect
grant() { publish grant "shop/$1" "candidate=node-$2" "session=S$2"; }
confirm() { publish confirm "shop/$1" "candidate=node-$2" "session=S$2" "address=http://node-$2:8080"; }
term() { grant "$@"; confirm "$@"; }

external() {
	term "late$1" 2
	term "late$1" 1 # it wins by these rules
	confirm "early$1" 1
	grant "early$1" 1
	term "revoked$1" 1
	publish revoke "shop/revoked$1" session=S1 reason=lost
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

# The first candidate yields for its health, and the second still leads when it is killed.
managed() {
	agent "$1"
	local first=$!
	await "confirmed +$1" get leaders jobs
	agent "$2"
	rm "$1.ok"
	await "confirmed +$2" get leaders jobs
	stop $first
	kill -9 $!
}

# Each story is once before the export and the snapshot, and once after them.
serve
external 1
managed job-1 job-2
stop $server
serve
journald export -f journal.jsonl
journald verify --file journal.jsonl -o json >verified.json
python3 -m zipfile -c "$here/export.zip" verified.json journal.jsonl

# A stop takes a snapshot only after so many records.
seq -f '{"specversion":"1.0","id":"%g","source":"candidate/a","type":"leadership.leave.v1","subject":"shop","data":{"candidate":"a","incarnation":"1"}}' 5000 |
	publish -f - --wait stored >/dev/null
stop $server
serve
external 2
managed job-3 job-4
journald verify -o json >verified.json
stop $server
python3 -m zipfile -c "$here/data.zip" verified.json data
