# The agent's file for keepalived. Replace host-1 and 10.0.0.1 on each host.
#
# The host that has the virtual address `10.0.0.200` leads. For the hooks, let the VRRP instance track the file
# `/run/keepalived.yield` with `weight 0`, so that a 1 in that file takes the host out of the election.
group: edge
components: [vip]
candidate: host-1
address: 10.0.0.1
role: {kind: exec, settings: {command: [sh, -c, 'found=$(ip -o address show to 10.0.0.200) || exit 3; test -n "$found"']}}
checks: [{name: keepalived, kind: exec, period: 2s, settings: {command: [sh, -c, 'kill -0 $(cat /run/keepalived.pid)']}}]
hooks:
  onYield: {command: [sh, -c, 'echo 1 > /run/keepalived.yield']}
  onFit: {command: [sh, -c, 'echo 0 > /run/keepalived.yield']}
