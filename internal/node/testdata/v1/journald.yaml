instance: one
data: data
nats: {maxStore: 64MiB}
groups:
  - {name: shop}
  - {name: jobs, policy: {election: managed, lease: {duration: 2s, renewEvery: 400ms}}}
