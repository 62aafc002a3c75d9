name: managed-the-last-leave-ends-no-page  # rule NoLeader
about: In a paused group the silent leader, which never confirmed, leaves. Nobody has joined and nothing is shown, but a leader is still wanted.
policy: {election: managed}
steps:
  - join: {candidate: a, components: [x]}
  - silent: a
  - pause: {}
  - advance: 100s
  - expect: {alerts: [NoLeader, GrantedUnconfirmed]}
  - leave: {candidate: a}
  - advance: 10m
  - expect: {alerts: [NoLeader, GrantedUnconfirmed]}
