name: ready-belongs-to-the-term
source: [hashicorp/nomad#3333, hashicorp/vault#2319]
about: Being ready is the holder's own word within one term. It is forgotten with the term, says nothing about
  the entry, and the word of an ended session does not count for the next one.
policy: {election: external, authority: journal}
targets: {svc: {}}
steps:
  - grant:   {component: scheduler, candidate: srv-1, session: S1}
  - confirm: {component: scheduler, session: S1, address: "https://srv-1:4646"}
  - expect:
      view:   {scheduler: {phase: confirmed, ready: unknown}}
      without:     [yield]
  - ready:   {component: scheduler, session: S1, ready: true}
  - expect:
      view:   {scheduler: {phase: confirmed, session: S1, ready: true}}
      target: {svc: {scheduler: {session: S1}}}
      without:     [push]
  - revoke:  {component: scheduler, session: S1, reason: lost}
  - grant:   {component: scheduler, candidate: srv-1, session: S2}
  - expect:
      view:   {scheduler: {phase: granted, session: S2, ready: unknown, intent: {session: S1}}}
      target: {svc: {scheduler: {session: S1}}}
      without:     [push]
  - confirm: {component: scheduler, session: S2, address: "https://srv-1:4646"}
  - ready:   {component: scheduler, session: S2, ready: false, reason: restoring the evaluation queue}
  - ready:   {component: scheduler, session: S1, ready: true}
  - expect:
      view:   {scheduler: {phase: confirmed, session: S2, ready: false}}
      target: {svc: {scheduler: {session: S2}}}
      without:     [yield, grant]
