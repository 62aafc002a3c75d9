# Examples of the operations that need more than their path. They run in the order
# of their paths. `before` is a command that prepares one, and is not shown.
GET /assets/{name}: {path: /assets/icon.svg, options: -o icon.svg}
GET /: {options: -o page.html}
GET /metrics: {options: -o metrics.txt}
GET /openapi.json: {options: -o openapi.json}
GET /auth/callback: {query: "?code=CODE&state=STATE", status: "404", note: This server has no `auth.oidc`.}
GET /auth/login: {query: "?next=/", status: "404", note: This server has no `auth.oidc`.}
POST /auth/logout: {status: "404", note: This server has no `auth.oidc`.}
POST /v1/approvals/{sequence}/approve:
  before: |
    order=$(curl -s "$JOURNALD_SERVER/v1/groups/shop/pause" -d '{"actor": "operator", "reason": "maintenance"}')
    [[ $order =~ \"sequence\":([0-9]+) ]] && SEQUENCE=${BASH_REMATCH[1]}
  path: /v1/approvals/$SEQUENCE/approve
  body: '{"actor": "second-operator", "reason": "as planned"}'
POST /v1/approvals/{sequence}/reject:
  before: |
    order=$(curl -s "$JOURNALD_SERVER/v1/groups/shop/resume" -d '{"actor": "operator", "reason": "maintenance"}')
    [[ $order =~ \"sequence\":([0-9]+) ]] && SEQUENCE=${BASH_REMATCH[1]}
  path: /v1/approvals/$SEQUENCE/reject
  body: '{"actor": "second-operator", "reason": "not yet"}'
GET /v1/events: {query: "?group=demo&kind=grant"}
POST /v1/events:
  query: "?wait=applied"
  body: '{"kind": "ready", "group": "demo", "component": "web", "session": "S1", "ready": true}'
GET /v1/export: {query: "?to=seq:3"}
PUT /v1/groups/{group}/candidates/{candidate}/alive:
  body: '{"incarnation": "1", "revision": 0}'
GET /v1/groups/{group}/candidates/{candidate}/watch: {options: -N}
POST /v1/groups/{group}/components/{component}/campaign:
  path: /v1/groups/jobs/components/mailer/campaign
  body: '{"candidate": "mailer-1", "incarnation": "7f3a", "address": "http://mailer-1:8080"}'
POST /v1/groups/{group}/components/{component}/lock:
  path: /v1/groups/shop/components/web/lock
  body: '{"candidate": "web-1", "incarnation": "7f3a", "address": "http://web-1:8080", "session": "s1", "lock": {"kind": "zk", "revision": 41}}'
POST /v1/groups/{group}/locks:
  path: /v1/groups/search/locks
  body: '{"candidate": "node-1", "incarnation": "7f3a", "address": "http://node-1:8080", "locks": {"shard-1": {"session": "s1"}, "shard-2": {}}}'
POST /v1/groups/{group}/components/{component}/resign:
  path: /v1/groups/jobs/components/mailer/resign
  body: '{"candidate": "mailer-1", "incarnation": "7f3a"}'
GET /v1/groups/{group}/components/{component}/leader/watch: {options: -N}
POST /v1/groups/{group}/components/{component}/schedule:
  body: '{"at": "2100-01-01T02:00:00Z", "actor": "alice", "reason": "new disk"}'
POST /v1/groups/{group}/components/{component}/transfer:
  before: journald publish health demo candidate=web-2 incarnation=1 check=disk run=1 status=pass >&2
  body: '{"to": "web-2", "actor": "operator", "reason": "node drain"}'
POST /v1/groups/{group}/exclude:
  body: '{"candidate": "web-1", "actor": "operator", "reason": "kernel update"}'
POST /v1/groups/{group}/include:
  body: '{"candidate": "web-1", "actor": "operator", "reason": "kernel updated"}'
POST /v1/groups/{group}/pause:
  body: '{"actor": "operator", "reason": "maintenance"}'
POST /v1/groups/{group}/resume:
  body: '{"actor": "operator", "reason": "maintenance is over"}'
POST /v1/groups/{group}/components/{component}/withdraw:
  query: "?dryRun=true"
  body: '{"ends": true, "actor": "operator", "reason": "the service is retired"}'
POST /v1/groups/{group}/components/{component}/mute:
  body: '{"until": "2100-01-01T02:00:00Z", "actor": "operator", "reason": "database upgrade"}'
POST /v1/groups/{group}/components/{component}/unmute:
  body: '{"actor": "operator", "reason": "the upgrade is done"}'
POST /v1/groups/{group}/mute:
  body: '{"until": "2100-01-01T02:00:00Z", "actor": "operator", "reason": "network maintenance"}'
POST /v1/groups/{group}/unmute:
  body: '{"actor": "operator", "reason": "the network is back"}'
DELETE /v1/members/{name}: {path: /v1/members/journald-2, status: "409", note: This server is not in a cluster.}
POST /v1/upgrade: {body: '{"actor": "alice"}'}
GET /v1/snapshots/{sequence}:
  before: |
    list=$(curl -s "$JOURNALD_SERVER/v1/snapshots")
    [[ $list =~ \"sequence\":([0-9]+) ]] && SEQUENCE=${BASH_REMATCH[1]}
    [[ $list =~ \"viewHash\":\"([^\"]+) ]] && HASH=${BASH_REMATCH[1]}
  path: /v1/snapshots/$SEQUENCE
  query: "?viewHash=$HASH"
  options: -o snapshot
GET /v1/replay: {query: "?group=demo"}
GET /v1/watch: {options: -N, query: "?group=demo&from=seq:1"}
GET /debug/pprof/{name}: {path: /debug/pprof/heap, status: "404", note: This server has profiles off.}
