# Generated from deploy/helm/leader-journald by `make generate`. Do not edit.
apiVersion: v1
kind: Namespace
metadata:
  name: leader-journald
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: leader-journald
  namespace: "leader-journald"
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: leader-journald
      app.kubernetes.io/instance: "leader-journald"
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 6222}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: leader-journald
              app.kubernetes.io/instance: "leader-journald"
    - ports: [{port: 8086}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: leader-journald-preflight
              app.kubernetes.io/instance: "leader-journald"
    - ports: [{port: 8086}]
      from:
        - namespaceSelector:
            matchLabels:
              leadership-journal.io/client: "true"
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: leader-journald
  namespace: "leader-journald"
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
spec:
  # Three replicas keep their majority, and a single one blocks no drain.
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: leader-journald
      app.kubernetes.io/instance: "leader-journald"
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: leader-journald
  namespace: "leader-journald"
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: leader-journald
  namespace: "leader-journald"
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
data:
  config.yaml: |
    auth:
      rules:
      - role: admin
        to:
        - token:admin
      - role: observer
        to:
        - token:prometheus
      tokens: /etc/leader-journald/secrets/leader-journald-tokens/tokens
    data: /data
    listen: :8086
    log:
      format: json
    nats:
      cluster:
        ca: /etc/leader-journald/tls/ca.crt
        listen: 0.0.0.0:6222
        name: leader-journald
        routes:
        - nats://leader-journald-0.leader-journald-peers:6222
        - nats://leader-journald-1.leader-journald-peers:6222
        - nats://leader-journald-2.leader-journald-peers:6222
      replicas: 3
    observe:
      sources:
      - kubernetes
    tls:
      cert: /etc/leader-journald/tls/tls.crt
      key: /etc/leader-journald/tls/tls.key
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: leader-journald:leader-journald:observer
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [configmaps, endpoints], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
  - {apiGroups: [apps], resources: [replicasets, deployments, statefulsets, daemonsets], verbs: [get]}
  - {apiGroups: [batch], resources: [jobs, cronjobs], verbs: [get]}
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: leader-journald:leader-journald:observer
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: leader-journald:leader-journald:observer
subjects:
  - kind: ServiceAccount
    name: leader-journald
    namespace: "leader-journald"
---
apiVersion: v1
kind: Service
metadata:
  name: leader-journald
  namespace: "leader-journald"
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
spec:
  selector:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
  ports:
    - {name: http, port: 8086, targetPort: http}
---
apiVersion: v1
kind: Service
metadata:
  name: leader-journald-peers
  namespace: "leader-journald"
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
spec:
  clusterIP: None
  # Replicas become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
  ports:
    - {name: cluster, port: 6222, targetPort: cluster}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: leader-journald
  namespace: "leader-journald"
  labels:
    app.kubernetes.io/name: leader-journald
    app.kubernetes.io/instance: "leader-journald"
spec:
  replicas: 3
  serviceName: leader-journald-peers
  # No replica is ready before a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: leader-journald
      app.kubernetes.io/instance: "leader-journald"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: leader-journald
        app.kubernetes.io/instance: "leader-journald"
      annotations:
        checksum/config: a928231e285b3a4d3b5c0ce2cb16156063a086961abbc1ab4ac3db880c020bc7
    spec:
      serviceAccountName: leader-journald
      # The variables of a Service named journald would look like settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: leader-journald
                  app.kubernetes.io/instance: "leader-journald"
      containers:
        - name: journald
          image: leader-journald:0.9.0-SNAPSHOT
          imagePullPolicy: IfNotPresent
          args: [serve, --config, /etc/leader-journald/config/config.yaml, --instance, $(POD_NAME)]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports:
            - {name: http, containerPort: 8086}
            - {name: cluster, containerPort: 6222}
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 384Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/leader-journald/config, readOnly: true}
            - {name: tls, mountPath: /etc/leader-journald/tls, readOnly: true}
            - {name: secret-0, mountPath: /etc/leader-journald/secrets/leader-journald-tokens, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: leader-journald}}
        - {name: tls, secret: {secretName: "leader-journald-tls"}}
        - {name: secret-0, secret: {secretName: "leader-journald-tokens"}}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
