name: a-refusal-that-is-told-late  # rule Push
about: >
  journald finds that a ConfigMap shows a newer sequence than its own, and hangs before it can record that. Meanwhile
  the ConfigMap is reset to its state of the day before. The late record is no longer true, and the leader is shown
  nevertheless.
steps:
  - grant:     {component: rest, candidate: jm-1, session: S1}
  - confirm:   {component: rest, session: S1, address: "http://jm-1:8081"}
  - projector: stall
  - write:     {target: cm, component: rest, entry: {session: F1, address: "http://other:8081"}, by: another journal, sequence: 1000}
  - write:     {target: cm, component: rest, entry: {session: F0, address: "http://old:8081"}, by: a backup, sequence: 1}
  - projector: wake
  - expect:    {target: {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}}
