name: an-announced-stop-is-waited-for
about: An unhealthy leader has announced that it needs two minutes to stop, and keeps its lease for that long.
policy: {election: managed}
# rule ReleaseTimeout
steps:
  - join: {candidate: a, incarnation: 1, components: [web], stopWithin: 2m}
  - join: {candidate: b, incarnation: 1, components: [web]}
  - confirm: {component: web, session: S1, address: "http://web"}
  - health: {candidate: b, status: pass}
  - health: {candidate: a, status: fail}
  - health: {candidate: a, status: fail}
  - health: {candidate: a, status: fail}
  - advance: 2m
  - expect: {alerts: [LeaderUnhealthy]}
  - expect: {view: {web: {candidate: a}}}
  - advance: 16s
  - expect: {view: {web: {candidate: b}}}
