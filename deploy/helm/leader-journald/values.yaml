# 1, or 3 for a journal that survives the loss of a node, or 5 for two. It can be
# raised later, and not lowered. The running pods join the new ones within about a
# minute. From 1 to 3, journald is down while its journal is copied.
replicas: 1

fullnameOverride: "" # of all objects. Default: from the release's name. A new one starts an empty journal
commonLabels: {} # of all objects and the pods

image:
  repository: leader-journald # without a tag
  tag: "" # default: the chart's appVersion. To pin a digest: TAG@sha256:DIGEST
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Choose who may reach the API: identities (config.auth and tls.secretName),
# everybody (config.insecure: true), or no other pod (loopback: true).
# On loopback one replica only observes, and people use a port-forward.
loopback: false

# journald's configuration file. The chart sets listen, data, nats.replicas and
# nats.cluster, and derives the RBAC rules from the rest.
config:
  log: {format: json}
  observe:
    sources: [kubernetes]
  # Lets a Service follow a leader, with the right to write EndpointSlices.
  # services.namespaces limits that right. Turning it off leaves the slices as they are.
  # services: {enabled: true}

tls:
  # A Secret with tls.crt and tls.key. Three replicas also need ca.crt, and a
  # certificate with their names: NAME-0.NAME-peers and so on. Add localhost for
  # a port-forward.
  secretName: ""

# Secrets to mount at /etc/leader-journald/secrets/NAME, as for auth.tokens.
secrets: []

storage:
  size: 10Gi
  className: "" # default: that of the cluster

serviceAccount:
  create: true
  name: "" # default: that of the StatefulSet
  annotations: {}

service:
  type: "" # default: ClusterIP
  annotations: {}

# templates/rbac.yaml and templates/_rules.tpl have the rights for each part of config.
rbac:
  create: true
  causes: true # lets the observer read what has happened to the pod, the workload and the node of a leader, and so also prove its crash and tell an outage from an uninstall

# Before an upgrade or a rollback, a Job refuses an invalid config, fewer
# replicas than the cluster has members, and a journal whose rules are too old.
# It asks the running journald without an identity, and checks only the config if
# there is no answer in 10 s, so that one that is down can be repaired. Helm prints
# its log, and a failed Job stays for an hour. A rollback runs the Job of the
# revision that it returns to.
preflight:
  enabled: true
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {cpu: 500m, memory: 256Mi}

networkPolicy:
  enabled: true
  clients: # may reach the API
    - namespaceSelector:
        matchLabels: {leadership-journal.io/client: "true"}

# A ServiceMonitor and alert rules for the Prometheus operator, and a dashboard
# for Grafana's sidecar.
monitoring:
  enabled: false
  labels: {} # for the selectors of Prometheus
  endpoint: {} # further fields of the endpoint, such as tlsConfig

# A request that exceeds its limit is lowered to it.
resources:
  requests: {cpu: 100m, memory: 384Mi} # 128Mi of it for questions about the past

# null removes a key. On OpenShift the chart leaves out the ids that are 65532.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch # journald refuses a signing key that its group can read
  seccompProfile: {type: RuntimeDefault}
securityContext: # of the container
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

extraEnv: [] # entries of the container's env
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
podLabels: {}
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {} # default: each replica on a node of its own
topologySpreadConstraints: []
