name: journal-withdrawal-twice-of-the-open-session  # rule Withdraw
about: A holder withdraws twice. Each withdrawal counts, since somebody may have written in between.
policy: {election: external}
steps:
  - grant:     {component: rest, candidate: jm-1, session: S1}
  - confirm:   {component: rest, session: S1, address: "http://jm-1:8081"}
  - withdraw:  {component: rest, session: S1, reason: deregistered}
  - withdraw:  {component: rest, session: S1, reason: deregistered}
  - expect:
      verdict: applied
      view:   {rest: {phase: confirmed, intent: none}}
      target: {cm: {rest: absent}}
