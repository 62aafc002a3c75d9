name: a-target-described-anew-is-in-sync
about: >
  A target's configuration gets another component. The entry that it shows already is compared with the unchanged
  intent and recorded once more. The target is in sync, and there is no alert.
targets: {cm: {components: [rest]}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - policy:  {policy: {}, targets: [{name: cm, kind: simulated, components: [rest, dispatcher]}]}
  - expect:  {target: {cm: {rest: {session: S1}}}}
  - advance: 5m
  - expect:  {alerts: [], without: [push]}
