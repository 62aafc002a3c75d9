instance: one
data: data
nats: {maxStore: 64MiB}
archive: {location: archive, interval: 200ms}
retention: {keep: 876000h, forgetAfter: 0s} # the age of the files must not matter
defaults:
  policy:
    lease: {duration: 2s, renewEvery: 400ms} # a restore waits for it
    health: {period: 1s, staleAfter: 4s}
    leaderlessAfter: 3s
groups:
  - {name: shop1}
  - {name: jobs, policy: {election: managed}}
