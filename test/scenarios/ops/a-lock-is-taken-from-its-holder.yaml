name: a-lock-is-taken-from-its-holder  # rule LockHandover
source: [kubernetes/kubernetes#129613]
about: An operator moves the leadership of a controller that knows nothing of journald. With handover lock, journald takes the
  controller's Kubernetes lock, once for each order. The electors decide about the next leader, so nobody can name it.
policy: {handover: lock}
targets: {lock: {lock: true, components: [scheduler]}}
steps:
  - write:    {target: lock, component: scheduler, entry: {session: a/1, candidate: a}, holder: a}
  - grant:    {component: scheduler, candidate: a, session: a/1}
  - advance:  1h
  - expect:   {target: {lock: {scheduler: {candidate: a}}}, without: [push]}
  - transfer: {component: scheduler, to: b}
  - expect:   {verdict: invalid, target: {lock: {scheduler: {candidate: a}}}, without: [yield, push]}
  - pause:    {}
  - transfer: {component: scheduler}
  - expect:   {verdict: invalid, without: [yield, push]}
  - resume:   {}
  - transfer: {component: scheduler}
  - expect:   {verdict: applied, decisions: [{yield: {session: a/1}}], target: {lock: {scheduler: absent}}}
  - revoke:   {component: scheduler, session: a/1}
  - advance:  15s
  - expect:   {view: {scheduler: {phase: vacant}}, without: [push]}
  - write:    {target: lock, component: scheduler, entry: {session: a/2, candidate: a}, holder: a}
  - grant:    {component: scheduler, candidate: a, session: a/2}
  - advance:  10m
  - expect:   {view: {scheduler: {candidate: a, yield: none}}, target: {lock: {scheduler: {candidate: a}}}, without: [yield, push]}
