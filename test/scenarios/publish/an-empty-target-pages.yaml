name: an-empty-target-pages  # rule TargetFailing
about: A ConfigMap is deleted while its backend accepts no writes. Clients find nobody although the leader works,
  which pages after a minute. A failover is no repair.
steps:
  - grant:   {component: web, candidate: a, session: S1}
  - confirm: {component: web, session: S1, address: "http://a"}
  - fail:    {target: cm, error: unavailable, times: 14}
  - drop:    cm
  - advance: 59s
  - expect:  {alerts: []}
  - advance: 2s
  - expect:  {alerts: [PublishedDrift, TargetFailing], target: {cm: {web: absent}}}
  - revoke:  {component: web, session: S1, reason: lost}
  - grant:   {component: web, candidate: b, session: S2}
  - confirm: {component: web, session: S2, address: "http://b"}
  - expect:  {alerts: [PublishedDrift, TargetFailing], without: [clear]}
  - advance: 5m
  - expect:  {alerts: [], target: {cm: {web: {session: S2}}}}
