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
    data: /data
    listen: 127.0.0.1:8086
    log:
      format: json
    observe:
      sources:
      - kubernetes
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
  replicas: 1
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
        checksum/config: f84afbd12891d13496e68e2b3c3c0bf23347ddd4845a35d129ba6ecee8e4d0f5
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
            exec: {command: [journald, probe, "http://127.0.0.1:8086/livez"]}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec: {command: [journald, probe, "http://127.0.0.1:8086/readyz"]}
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
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: leader-journald}}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
