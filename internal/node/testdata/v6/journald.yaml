instance: one
data: data
nats: {maxStore: 64MiB}
archive: {location: archive, interval: 200ms}
retention: {keep: 876000h, forgetAfter: 0s} # the age of the files must not matter
cleanup: {after: 1m}
defaults:
  policy:
    lease: {duration: 2s, renewEvery: 400ms} # a restore waits for it
    health: {period: 1s, staleAfter: 4s}
groups: # write.sh adds those with a target, so that the tests need no ZooKeeper
  - {name: locks1}
  - {name: jobs, policy: {election: managed}}
