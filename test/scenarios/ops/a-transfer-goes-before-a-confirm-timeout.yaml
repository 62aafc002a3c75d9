name: a-transfer-goes-before-a-confirm-timeout
about: The holder has not confirmed in time, and could not be replaced. An operator names a successor that is not there yet. When it is
  back it gets the lead by that order, and not another candidate for the timeout.
policy: {election: managed, confirmWithin: 60s, lease: {duration: 15s}}
# rule ConfirmTimeout and rule Transfer
steps:
  - join:     {candidate: k1}
  - join:     {candidate: k2}
  - silent:   k2
  - advance:  61s
  - transfer: {component: a, to: k2, force: true}
  - expect:   {view: {a: {candidate: k1, yield: none}}}
  - join:     {candidate: k3, priority: 5}
  - alive:    k2
  - expect:   {view: {a: {candidate: k1, yield: {to: k2}}}}
