# The agent's file for PostgreSQL. Replace host-1 and 10.0.0.1 on each host.
#
# The revision is the timeline, which rises with each promotion, so a former primary that boots again does not displace
# its successor. `pg_isready` tells a server that is down or starting from one that refuses the query. Set `PGUSER`, and
# `PGPASSWORD` if that user has a password. The user needs no privilege. A primary can't be told to step down, so switch
# over with your own tool. For Patroni, use the observer instead.
group: shop
components: [postgres]
candidate: host-1
address: 10.0.0.1:5432
role:
  kind: exec
  revision: 'timeline (\d+)'
  settings:
    env: {PGHOST: 127.0.0.1, PGDATABASE: postgres}
    command:
      - sh
      - -c
      - |
        answer=$(psql -XAtwc "select case when pg_is_in_recovery() then 'standby'
          else 'timeline ' || ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int end") ||
          { pg_isready; exit $(($? == 0 ? 3 : 2)); }
        echo "$answer"
        test "$answer" != standby
