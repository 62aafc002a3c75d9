name: rate-is-limited
source: ["apache/druid#20838", "hashicorp/raft#503"]
about: Each new leader fails as soon as it leads. After three yields within the window the group stops moving, although a healthy node is left.
policy: {election: external, health: {failureThreshold: 1, maxYields: 3, window: 10m}}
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
  - confirm: {component: overlord, session: S1, address: "http://m-1:8290"}
  - health:  {candidate: m-1, status: fail, reason: metadata store refuses writes}
  - expect:
      decisions: [{yield: {session: S1, to: m-2}}]
  - revoke:  {component: overlord, session: S1, reason: yielded}
  - grant:   {component: overlord, candidate: m-2, session: S2}
  - confirm: {component: overlord, session: S2, address: "http://m-2:8290"}
  - health:  {candidate: m-2, status: fail, reason: metadata store refuses writes}
  - expect:
      decisions: [{yield: {session: S2, to: m-3}}]
  - revoke:  {component: overlord, session: S2, reason: yielded}
  - grant:   {component: overlord, candidate: m-3, session: S3}
  - confirm: {component: overlord, session: S3, address: "http://m-3:8290"}
  - health:  {candidate: m-3, status: fail, reason: metadata store refuses writes}
  - expect:
      decisions: [{yield: {session: S3, to: m-4}}]
  - revoke:  {component: overlord, session: S3, reason: yielded}
  - grant:   {component: overlord, candidate: m-4, session: S4}
  - confirm: {component: overlord, session: S4, address: "http://m-4:8290"}
  - health:  {candidate: m-4, status: fail, reason: metadata store refuses writes}
  - health:  {candidate: m-4, status: fail, reason: metadata store refuses writes}
  - expect:
      view:    {overlord: {phase: confirmed, candidate: m-4, session: S4, yield: none}}
      target:  {cm: {overlord: {session: S4}}}
      without: [yield]
