# The agent's file for Redis with Sentinel. Replace host-1 and 10.0.0.1 on each host.
#
# During a switchover Redis has two masters for about ten seconds, and a former master also restarts as a master. So the
# command also asks the host's Sentinel who the master of `cache` is. It asks before and after it reads the revision,
# which might otherwise be another master's. A master that is loading its data counts as down. With a password, set
# `REDISCLI_AUTH`.
group: cache
components: [redis]
candidate: host-1
address: 10.0.0.1:6379
role:
  kind: exec
  revision: 'config-epoch\n(\d+)'
  settings:
    command:
      - sh
      - -c
      - |
        role=$(redis-cli -e role 2>&1) || { echo "$role"; case $role in *refused*) exit 2;; *) exit 3;; esac; }
        redis-cli ping 2>&1 | grep LOADING && exit 2
        echo "$role" | grep -qx master || { echo replica; exit 1; }
        named() {
          master=$(redis-cli -e -p 26379 sentinel get-master-addr-by-name cache) || exit 3
          echo "$master" | grep -qxF 10.0.0.1 || { echo "Sentinel names $master"; exit 1; }
        }
        named; redis-cli -e -p 26379 sentinel master cache || exit 3; named
hooks: {onYield: {command: [redis-cli, -e, -p, "26379", sentinel, failover, cache]}}
