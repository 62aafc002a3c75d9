# What the operations need beside their path and the example of their body in openapi.json. They
# run in the order of their paths, and `before` is a command that prepares one.
GET /assets/{name}: {path: /assets/icon.svg, options: -o icon.svg}
GET /: {options: -o page.html}
GET /metrics: {options: -o metrics.txt}
GET /openapi.json: {options: -o openapi.json}
GET /auth/callback: {query: "?code=CODE&state=STATE", status: "404"} # This server has no `auth.oidc`.
GET /auth/login: {query: "?next=/", status: "404"} # This server has no `auth.oidc`.
POST /auth/logout: {status: "404"} # This server has no `auth.oidc`.
POST /v1/approvals/{sequence}/approve:
  before: |
    order=$(curl -s "$JOURNALD_SERVER/v1/groups/shop/pause" -d '{"actor": "operator", "reason": "maintenance"}')
    [[ $order =~ \"sequence\":([0-9]+) ]] && SEQUENCE=${BASH_REMATCH[1]}
  path: /v1/approvals/$SEQUENCE/approve
POST /v1/approvals/{sequence}/reject:
  before: |
    order=$(curl -s "$JOURNALD_SERVER/v1/groups/shop/resume" -d '{"actor": "operator", "reason": "maintenance"}')
    [[ $order =~ \"sequence\":([0-9]+) ]] && SEQUENCE=${BASH_REMATCH[1]}
  path: /v1/approvals/$SEQUENCE/reject
GET /v1/events: {query: "?group=demo&kind=grant"}
POST /v1/events:
  query: "?wait=applied"
GET /v1/export: {query: "?to=seq:3"}
GET /v1/groups/{group}/candidates/{candidate}/watch: {options: -N}
POST /v1/groups/{group}/components/{component}/campaign:
  path: /v1/groups/jobs/components/mailer/campaign
POST /v1/groups/{group}/components/{component}/lock:
  path: /v1/groups/shop/components/web/lock
POST /v1/groups/{group}/locks:
  path: /v1/groups/search/locks
POST /v1/groups/{group}/components/{component}/resign:
  path: /v1/groups/jobs/components/mailer/resign
GET /v1/groups/{group}/components/{component}/leader/watch: {options: -N}
POST /v1/groups/{group}/components/{component}/transfer:
  before: journald publish health demo candidate=web-2 incarnation=1 check=disk run=1 status=pass >&2
POST /v1/groups/{group}/components/{component}/withdraw:
  query: "?dryRun=true"
DELETE /v1/members/{name}: {path: /v1/members/journald-2, status: "409"} # This server is not in a cluster.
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
GET /debug/pprof/{name}: {path: /debug/pprof/heap, status: "404"} # This server has profiles off.
