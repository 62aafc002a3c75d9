name: third-time-raises-an-alert
source: [redis/redis#7145]
about: Somebody writes over the entry again and again. Each time it is put right, the third time within the
  window raises an alert, and that ends when the entry has stayed right for a minute.
policy: {election: external, authority: journal, health: {window: 10m}}
targets: {cm: {}}
steps:
  - grant:   {component: rest, candidate: jm-1, session: S1}
  - confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
  - advance: 2m
  - write:   {target: cm, component: rest, entry: {session: F1, address: "http://old:8081"}, by: a script}
  - advance: 2m
  - write:   {target: cm, component: rest, entry: null, by: a script}
  - expect:
      view:   {rest: {intent: {session: S1}, anomalies: [drift]}}
      target: {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}
      alerts: []
      without: [yield, revoke, alert]
  - advance: 2m
  - write:   {target: cm, component: rest, entry: {session: F1, address: "http://old:8081"}, by: a script}
  - expect:
      target: {cm: {rest: {session: S1, address: "http://jm-1:8081"}}}
      decisions: [{alert: {name: PublishedDrift}}]
      alerts: [PublishedDrift]
  - advance: 50s
  - expect:
      alerts: [PublishedDrift]
      without: [clear, push]
  - advance: 20s
  - expect:
      target: {cm: {rest: {session: S1}}}
      decisions: [{clear: {name: PublishedDrift}}]
      alerts: []
