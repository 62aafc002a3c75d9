# An operator whose pods answer with their names. It reports to journald.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {leadership-journal.io/client: "true"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: billing, namespace: shop}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, watch, create, update]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: billing, namespace: shop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: billing}
subjects: [{kind: ServiceAccount, name: default, namespace: shop}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: billing, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: billing}}
  template:
    metadata: {labels: {app: billing}}
    spec:
      containers:
        - name: operator
          image: REGISTRY/busybox:1
          command: [/bin/busybox, sh, -c, "echo $HOSTNAME >/index.html && /bin/busybox httpd -p 8080 -h / && exec /operator -namespace="]
          env: [{name: JOURNALD_SERVER, value: "http://journald.journald:8086"}]
          ports: [{name: http, containerPort: 8080}]
          volumeMounts: [{name: program, mountPath: /operator}]
      volumes: [{name: program, hostPath: {path: PROGRAM, type: File}}]
