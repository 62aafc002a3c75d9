# The configuration of `journald agent`, which takes part in leader elections on behalf of another
# process. Settings that are commented out show their defaults or an example.
# `journald agent --check --config FILE` lists all problems.

# URLs of journalds, http:// or https://, or of the journal's NATS servers, nats:// or tls://. Several
# are separated by commas and tried in turn. --server and JOURNALD_SERVER override this key.
# server: http://127.0.0.1:8086
# tokenFile: ""                 # file with a token for journald; default: the token that a pod has for it
# credentials: ""               # .creds file of a NATS user
# tls: {ca: "", cert: "", key: ""}

group: druid-prod
# With the role candidate this must be the name of the token or certificate, such as node-a. No token
# can be named like a URL, so that needs a certificate with this URI, or the role publisher.
candidate: http://node-a:8090   # the same after every start, and unique in the group
components: [overlord]          # that the candidate may lead
address: http://node-a:8090     # where clients reach the leader
# properties: {}                # published with the address
# priority: 0                   # the highest fit candidate is elected
# labels: {}                    # informational

# As in the group's policy. external: the process has its own election, and the agent makes it yield.
# managed: journald elects, and the agent makes the process start and stop leading.
# election: external

# For a program that elects by itself and tells journald nothing: how to ask it whether it leads. The kind is
# exec, http or tcp, with the settings of such a check. A command exits with 0 for a leader, 1 for a standby and
# 2 if the program is down. revision may find a number in a leader's answer that rises with each leader.
# This key needs one component and an HTTP server, and excludes properties, priority, labels and probe.
# role: {kind: http, period: 1s, deadline: 5s, revision: "", settings: {url: "http://127.0.0.1:8090/isLeader", contains: "true"}}

# Health checks of the process. After failureThreshold failed runs in a row (a setting of the group's
# policy, by default 3) a leader has to yield, if another candidate is fit. A candidate without checks
# is never elected in place of an unhealthy leader.
checks:
  - name: disk
    kind: disk
    # period: 30s               # from one run to the next
    # deadline: 10s             # timeout of a run, at most the period
    settings:
      paths: [/var/druid]
      # freePercent: 5          # of the space that users other than root can use
      # freeInodesPercent: 1
      # writeProbe: true        # write a file of 4 KiB to the device, read it back, delete it
  # - {name: api, kind: http, settings: {url: "http://127.0.0.1:8090/status/health", method: GET, status: 200, contains: "true", ca: "", headers: {}}}
  # - {name: database, kind: tcp, settings: {address: "db:5432"}}
  # - {name: script, kind: exec, settings: {command: [/usr/bin/check, --quick], dir: "", env: {}}, omitOutput: false}
  # - {name: work, kind: progress, settings: {file: /var/druid/heartbeat, within: 3}}      # must be written within 3 periods
  # - {name: tasks, kind: progress, settings: {number: /run/druid/tasks, within: 3}}       # has a number that must change

# Directories that the agent writes to before each renewal of the lease. If a write hangs, the lease
# expires, and another candidate can take over. The default is the paths of the disk checks with a
# writeProbe. If there are none, set paths, or off: true.
# probe: {paths: [], off: false}

# HTTP requests or programs that control the process. A status of 2xx, or exit code 0, means success.
# Until then the hook is called again. A request has group, candidate, component, session, epoch, reason
# and to as JSON in its body; a program has them in its input, and in variables such as JOURNALD_GROUP.
#
# onRevoked must succeed within a third of the group's lease.duration. A process that needs longer leads
# beside the next leader while its agent is disconnected from the journal. The agent logs an error if
# it does need longer.
hooks:
  onYield: {http: {url: "http://127.0.0.1:8090/yield", method: POST}, timeout: 10s}
  # onFit: {command: [/usr/bin/druidctl, rejoin], timeout: 10s}     # external: contend again; also called when the agent starts
  # onGranted: {command: [/usr/bin/druidctl, lead]}                 # managed: start leading; three failures end the term
  # onRevoked: {command: [/usr/bin/druidctl, follow]}               # managed: stop leading; also called when the agent starts

# The reason of a failed check is kept in the journal for good. It has the last 256 bytes that the
# program printed, or the first line of the answer, without tokens, keys and the usual forms of
# passwords. true leaves them out, also of the errors of hooks. A check can have its own omitOutput.
# omitOutput: false

# How long the agent may take to stop.
# stopWithin: 15s

# log:
#   level: info                 # debug, info, warn, error
#   format: text                # or json
