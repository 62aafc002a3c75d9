name: a-restart-leaves-a-resolved-overlap-alone
about: A view from a snapshot knows nothing of an overlap that has ended, so the restart of its candidate must not touch the component.
policy: {election: external}
steps:
  - join: {candidate: a, incarnation: 1, components: [other]}
  - grant: {component: web, candidate: a, session: S1}
  - grant: {component: web, candidate: b, session: S2}
  - revoke: {component: web, session: S1}
  - join: {candidate: a, incarnation: 2, components: [other]}
  - expect: {alerts: []}
