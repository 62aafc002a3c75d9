#!/usr/bin/env bash
# `write.sh COMMIT` wrote each COMMIT.zip, with the journald of that release on the PATH. The first two had no archive.
# They stand for the files of that release's users, so never write them again.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill || true; wait; rm -r "$work"' EXIT
cd "$work"
export JOURNALD_SERVER=http://127.0.0.1:18470 USER=alice

await() { until [[ $(journald "${@:2}" 2>&1) =~ $1 ]]; do sleep 0.5; done; }
hasArchive() { [[ $(journald config show) == *archive.location* ]]; }

for i in 0 1 2; do
	cat >m$i.yaml <<-END
		instance: m$i
		data: m$i
		listen: 127.0.0.1:1847$i
		nats:
		  maxStore: 256MiB
		  replicas: 3
		  cluster: {name: c, listen: "127.0.0.1:1846$i", routes: ["nats://127.0.0.1:18460", "nats://127.0.0.1:18461", "nats://127.0.0.1:18462"]}
	END
	if hasArchive; then echo 'archive: {location: archive, interval: 200ms}' >>m$i.yaml; fi
	journald serve --config m$i.yaml &
done

await takeover get events
journald publish grant shop/web candidate=node-1 session=S1
journald publish confirm shop/web candidate=node-1 session=S1 address=http://node-1
for i in 0 1 2; do await http://node-1 get leaders --server http://127.0.0.1:1847$i; done
if hasArchive; then await '"last": ([4-9]|[0-9]{2})' verify --file archive -o json; fi
jobs -p | xargs kill
wait

rm ./*.yaml
rm -f m?/reserve # 8 MiB of random bytes for a full disk, which a start writes again
python3 -m zipfile -c "$here/$1.zip" ./*
