# The same work under an operator's elector and under `journald run --lease`. Each appends
# its starts and stops to a file of the machine that all nodes share.
apiVersion: v1
kind: Namespace
metadata:
  name: works
  labels: {leadership-journal.io/client: "true"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: elect, namespace: works}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, watch, create, update]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: elect, namespace: works}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: elect}
subjects: [{kind: ServiceAccount, name: default, namespace: works}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: billing, namespace: works}
spec:
  replicas: 2
  selector: {matchLabels: {app: billing}}
  template:
    metadata: {labels: {app: billing}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {labelSelector: {matchLabels: {app: billing}}, topologyKey: kubernetes.io/hostname}
      containers:
        - name: work
          image: REGISTRY/busybox:1
          command: [/bin/busybox, sh, -c, "exec /shared/operator -namespace= -ready-if-elected >>/shared/billing.log"]
          env:
            - {name: JOURNALD_SERVER, value: "http://journald.journald:8086"}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          volumeMounts: [{name: shared, mountPath: /shared}]
      volumes: [{name: shared, hostPath: {path: SHARED, type: Directory}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: beat, namespace: works}
spec:
  replicas: 2
  selector: {matchLabels: {app: beat}}
  template:
    metadata: {labels: {app: beat}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {labelSelector: {matchLabels: {app: beat}}, topologyKey: kubernetes.io/hostname}
      containers:
        - name: work
          image: REGISTRY/busybox:1
          command: [/shared/journald, run, works/leases/beat, --lease, beat, --, /bin/busybox, sh, -c]
          args: ["exec >>/shared/beat.log; trap 'echo stop 0 $JOURNALD_EPOCH; exit 0' TERM; echo start 0 $JOURNALD_EPOCH; /bin/busybox sleep 1d & wait"]
          env:
            - {name: JOURNALD_SERVER, value: "http://journald.journald:8086"}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          volumeMounts: [{name: shared, mountPath: /shared}]
      volumes: [{name: shared, hostPath: {path: SHARED, type: Directory}}]
