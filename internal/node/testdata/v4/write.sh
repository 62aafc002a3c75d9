#!/usr/bin/env bash
# These commands wrote the fixtures, with the journald of e7ea805c (0.3.0) on the PATH.
# They stand for the files of that release's users, so never write them again.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill; wait; rm -r "$work"' EXIT
cd "$work"
cp "$here/journald.yaml" .
export JOURNALD_LISTEN=127.0.0.1:18486 JOURNALD_SERVER=http://127.0.0.1:18486 USER=alice NODE_NAME=host-1

await() { until [[ $(journald "${@:2}" 2>&1) =~ $1 ]]; do sleep 0.1; done; }
serve() { env "$@" journald serve --config journald.yaml & server=$!; await ', 0s behind' status; }
stop() { kill "$@"; wait "$@" || true; }
publish() { journald publish "$@" || test $? = 5; } # 5: stored without an effect
grant() { publish grant "shop/$1" "candidate=node-$2" "session=S$2" "${@:3}"; }
confirm() { publish confirm "shop/$1" "candidate=node-$2" "session=S$2" "address=http://node-$2:8080"; }
term() { grant "$@"; confirm "$@"; }

disorder() {
	term "locked$1" 1 lock.kind=lease lock.revision=11
	term "locked$1" 3 lock.kind=lease lock.revision=13 'follows=*'
	term "locked$1" 2 lock.kind=lease lock.revision=12 'follows=*' # late by its revision
	term "follows$1" 2 follows=S1
	term "follows$1" 1 # late, since it was followed
	term "dated$1" 2
	publish -f - <<<'{"specversion":"1.0","id":"late'"$1"'","source":"candidate/node-1","type":"leadership.grant.v1","subject":"shop/dated'"$1"'","time":"'"$(date -u -d '1 minute ago' +%FT%TZ)"'","data":{"candidate":"node-1","session":"S1"}}'
	term "healed$1" 2
	term "healed$1" 1 # a wrong guess, which the next report corrects
	term "healed$1" 2
	confirm "overtaken$1" 1
	grant "overtaken$1" 1 lock.kind=lease lock.revision=5
	confirm "early$1" 1 # it still waits for its grant
	publish revoke "shop/revoked$1" session=S1 reason=lost
	term "revoked$1" 1
}

# One job runs and is then skipped, and another fails.
cron() {
	journald run "jobs/backup$1" --name "cron$1-a" --once-per 24h -- true
	journald run "jobs/backup$1" --name "cron$1-b" --once-per 24h -- true
	journald run "jobs/report$1" --name "cron$1-c" --once-per 24h -- false || test $? = 1
}

# The first caller resigns, and the lease of the second expires.
call() { curl -fsS --noproxy '*' "$JOURNALD_SERVER/v1/groups/jobs/components/mailer/$1" -d '{"candidate":"'"$2"'","incarnation":"1"}'; }
campaigns() {
	call campaign "caller$1-a"
	call resign "caller$1-a"
	call campaign "caller$1-b"
	await 'vacant|lapsed' get leaders jobs/mailer
}

# The first leader yields for its health, the guard witnesses the crash of the second,
# and the third still leads when journald stops.
run() { touch "$1.ok"; journald run jobs/beat --name "$1" --address "$1:80" --check "test -e $1.ok" --check-every 500ms -- sleep 600 & }
leaders() {
	run "beat$1-a"
	local first=$!
	await "confirmed +beat$1-a" get leaders jobs
	run "beat$1-b"
	rm "beat$1-a.ok"
	await "confirmed +beat$1-b" get leaders jobs
	stop $first
	kill -9 $!
	run "beat$1-c"
	await "confirmed +beat$1-c" get leaders jobs
	stop $server
	stop $!
}

# Each story is once before the cut, and so in the snapshots, and once after it.
stories() { disorder "$1"; cron "$1"; campaigns "$1"; leaders "$1"; }
serve JOURNALD_RETENTION_KEEP=0s
stories 1
serve
await 'only copy' status
stories 2

journald verify --file archive -o json >verified.json
python3 -m zipfile -c "$here/data.zip" verified.json data archive
python3 -m zipfile -c "$here/archive.zip" verified.json archive
