name: a-frozen-write-finds-the-object-made-anew
about: An instance freezes in mid-write. Meanwhile its successor shows a newer leader, and the object is deleted and made
  anew. The late write does not take the new object for the one that it read.
source: [contract]
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - grant:   {component: rest, candidate: jm-2, session: S2}
  - projector: stall
  - confirm: {component: rest, session: S2, address: "http://jm-2:8081"}
  - projector: second
  - grant:   {component: rest, candidate: jm-3, session: S3}
  - confirm: {component: rest, session: S3, address: "http://jm-3:8081"}
  - drop: cm
  - projector: wake
  - expect:
      target: {cm: {rest: {session: S3, address: "http://jm-3:8081"}}}
