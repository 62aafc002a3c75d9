# journald beside Druid: Druid elects, and its extension reports.
listen: 0.0.0.0:8086
# docs/operations/security.md shows how to make these files.
tls: {cert: /etc/leader-journald/tls.crt, key: /etc/leader-journald/tls.key}
auth:
  tokens: /etc/leader-journald/tokens # journald token create NAME --file /etc/leader-journald/tokens
  rules:
    - {role: admin, to: ["token:admin"]}
    - {role: candidate, to: ["token:overlord-*", "token:coordinator-*"], groups: [druid]}
groups:
  - name: druid
    policy:
      election: external
      # As often as the extension checks its node.
      health: {period: 5s, staleAfter: 30s}
