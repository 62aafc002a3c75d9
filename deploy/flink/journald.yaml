# journald's side of a Flink cluster: a group of the name of its cluster-id.
# Flink elects; journald records, checks and orders leaders to yield.
listen: 0.0.0.0:8086
# docs/operations/security.md shows how to make these files.
tls: {cert: /etc/leader-journald/tls.crt, key: /etc/leader-journald/tls.key}
auth:
  tokens: /etc/leader-journald/tokens # journald token create NAME --file /etc/leader-journald/tokens
  rules:
    - {role: admin, to: ["token:admin"]}
    - {role: candidate, to: ["token:jobmanager-*"], groups: [my-flink]}
groups:
  - name: my-flink # kubernetes.cluster-id, or high-availability.cluster-id
    policy:
      election: external
      health:
        period: 10s # as journald.check-interval
        failureThreshold: 3 # a leader that can't write to its storage yields after 30 s
        staleAfter: 30s
        holdDown: 60s
