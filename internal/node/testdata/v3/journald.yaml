instance: one
data: data
nats: {maxStore: 64MiB}
archive: {location: archive, interval: 200ms}
retention: {keep: 876000h, forgetAfter: 0s} # the age of the files must not matter
groups:
  - {name: shop}
  - {name: jobs, policy: {election: managed, lease: {duration: 2s, renewEvery: 400ms}}}
