name: an-expired-order-delays-no-confirm-timeout
about: The holder has not confirmed. An operator orders the lead to k2, which is not there. When the order has expired k3 is elected.
policy: {election: managed, confirmWithin: 60s, lease: {duration: 15s}}
# rule ConfirmTimeout and rule Transfer
steps:
  - join:     {candidate: k1}
  - join:     {candidate: k2}
  - silent:   k2
  - advance:  2m
  - transfer: {component: a, to: k2, force: true}
  - join:     {candidate: k3}
  - expect:   {view: {a: {candidate: k1}}}
  - advance:  16s
  - expect:   {view: {a: {candidate: k3}}}
