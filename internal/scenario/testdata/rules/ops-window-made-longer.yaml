name: ops-window-made-longer  # rule YieldBlocked
about: One yield in ten minutes was allowed, and three came in half an hour. Now three are allowed in an hour, which are used up.
policy: {election: external, health: {maxYields: 1, window: 10m, failureThreshold: 1}}
steps:
  - join:    {candidate: m-1}
  - join:    {candidate: m-2}
  - join:    {candidate: m-3}
  - join:    {candidate: m-4}
  - join:    {candidate: m-5}
  - health:  {candidate: m-1, status: pass}
  - health:  {candidate: m-2, status: pass}
  - health:  {candidate: m-3, status: pass}
  - health:  {candidate: m-4, status: pass}
  - health:  {candidate: m-5, status: pass}
  - grant:   {component: overlord, candidate: m-1, session: S1}
  - confirm: {component: overlord, session: S1, address: "http://m-1:80"}
  - health:  {candidate: m-1, status: fail, reason: disk full}
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:80"}
  - advance: 11m
  - health:  {candidate: m-2, status: fail, reason: disk full}
  - revoke:  {component: overlord, session: S2, reason: yielded}
  - grant:   {component: overlord, candidate: m-3, session: S3}
  - confirm: {component: overlord, session: S3, address: "http://m-3:80"}
  - advance: 11m
  - health:  {candidate: m-3, status: fail, reason: disk full}
  - revoke:  {component: overlord, session: S3, reason: yielded}
  - grant:   {component: overlord, candidate: m-4, session: S4}
  - confirm: {component: overlord, session: S4, address: "http://m-4:80"}
  - expect: {view: {overlord: {candidate: m-4, yield: none}}}
  - policy: {policy: {election: external, health: {maxYields: 3, window: 1h, failureThreshold: 1}}}
  - health:  {candidate: m-4, status: fail, reason: disk full}
  - advance: 30s
  - expect: {view: {overlord: {candidate: m-4, yield: none}}, alerts: [StandbyUnfit, YieldBlocked]}
