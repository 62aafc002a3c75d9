# Two unmodified schedulers with an election of their own. Their program is the node's.
apiVersion: apps/v1
kind: Deployment
metadata: {name: scheduler}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 2}}
  selector: {matchLabels: {app: scheduler}}
  template:
    metadata: {labels: {app: scheduler}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: scheduler}}}
      containers:
        - name: scheduler
          image: 10.200.0.254:5000/busybox:1
          command: [/scheduler, --kubeconfig=/run/cluster/kubeconfig, --secure-port=0, --leader-elect-resource-namespace=causes]
          resources: {limits: {memory: 200Mi}}
          volumeMounts:
            - {name: program, mountPath: /scheduler, readOnly: true}
            - {name: lib, mountPath: /lib, readOnly: true}
            - {name: lib64, mountPath: /lib64, readOnly: true}
            - {name: credentials, mountPath: /run/cluster, readOnly: true}
            - {name: memory, mountPath: /memory}
      volumes:
        - {name: program, hostPath: {path: PROGRAM}}
        - {name: lib, hostPath: {path: /lib}}
        - {name: lib64, hostPath: {path: /lib64}}
        - {name: credentials, hostPath: {path: /run/cluster}}
        - {name: memory, emptyDir: {medium: Memory}}
