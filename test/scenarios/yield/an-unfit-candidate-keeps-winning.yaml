name: an-unfit-candidate-keeps-winning  # rule UnfitWinner
about: >
  The elector prefers a, whose disk is full. a yields at once each time, and the healthy b leads in between. The third win pages. The page
  outlasts b's terms, and ends when a stays out. A further win pages again, until a leads in good health.
policy: {flapping: 100, health: {staleAfter: 1h}}
steps:
  - join:    {candidate: a}
  - join:    {candidate: b}
  - health:  {candidate: b, status: pass}
  - health:  {candidate: a, status: fail, reason: disk full}
  - grant:   {component: vip, candidate: b, session: B1}
  - confirm: {component: vip, session: B1, address: b}
  - advance: 70s
  - revoke:  {component: vip, session: B1, reason: released}
  - grant:   {component: vip, candidate: a, session: A1}
  - confirm: {component: vip, session: A1, address: a}
  - expect:  {view: {vip: {yield: {to: b}}}}
  - revoke:  {component: vip, session: A1, reason: yielded}
  - grant:   {component: vip, candidate: b, session: B2}
  - confirm: {component: vip, session: B2, address: b}
  - advance: 70s
  - revoke:  {component: vip, session: B2, reason: released}
  - grant:   {component: vip, candidate: a, session: A2}
  - confirm: {component: vip, session: A2, address: a}
  - expect:  {view: {vip: {yield: {to: b}}}}
  - revoke:  {component: vip, session: A2, reason: yielded}
  - grant:   {component: vip, candidate: b, session: B3}
  - confirm: {component: vip, session: B3, address: b}
  - expect:  {alerts: []}
  - advance: 70s
  - revoke:  {component: vip, session: B3, reason: released}
  - grant:   {component: vip, candidate: a, session: A3}
  - confirm: {component: vip, session: A3, address: a}
  - expect:  {view: {vip: {yield: {to: b}}}}
  - revoke:  {component: vip, session: A3, reason: yielded}
  - grant:   {component: vip, candidate: b, session: B4}
  - confirm: {component: vip, session: B4, address: b}
  - expect:  {alerts: [LeaderUnhealthy]}
  - advance: 130s
  - expect:  {alerts: [LeaderUnhealthy]}
  - advance: 20s
  - expect:  {alerts: []}
  - advance: 1s
  - revoke:  {component: vip, session: B4, reason: released}
  - grant:   {component: vip, candidate: a, session: A4}
  - confirm: {component: vip, session: A4, address: a}
  - expect:  {view: {vip: {yield: {to: b}}}}
  - revoke:  {component: vip, session: A4, reason: yielded}
  - grant:   {component: vip, candidate: b, session: B5}
  - confirm: {component: vip, session: B5, address: b}
  - health:  {candidate: a, status: pass}
  - health:  {candidate: a, status: pass}
  - health:  {candidate: a, status: pass}
  - expect:  {alerts: [LeaderUnhealthy]}
  - revoke:  {component: vip, session: B5, reason: released}
  - grant:   {component: vip, candidate: a, session: A5}
  - confirm: {component: vip, session: A5, address: a}
  - expect:  {alerts: []}
