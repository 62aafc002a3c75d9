name: a-target-that-was-removed-shows-others
about: >
  A ConfigMap showed one component, was removed from the configuration, and comes back for another one, which has had
  a confirmed leader for longer. The newer sequence in the ConfigMap does not prevent that leader from being shown.
targets: {cm: {}, jobs: {components: [dispatcher]}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - grant:   {component: dispatcher, candidate: jm-1, session: S2}
  - confirm: {component: dispatcher, session: S2, address: "http://jm-1:6123"}
  - expect:  {target: {jobs: {dispatcher: {session: S2}, rest: absent}}}
  - policy:  {policy: {}, targets: [{name: cm, kind: simulated}]}
  - policy:  {policy: {}, targets: [{name: cm, kind: simulated}, {name: jobs, kind: simulated, components: [rest]}]}
  - expect:  {target: {jobs: {rest: {session: S1, address: "http://jm-1:8081"}}}, alerts: []}
