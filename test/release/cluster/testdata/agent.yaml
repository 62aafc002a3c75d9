# A candidate for shop/billing, which reaches journald through its Service.
apiVersion: v1
kind: ConfigMap
metadata: {name: agent}
data:
  agent.yaml: |
    server: http://journald.journald:8086
    group: shop
    components: [billing]
    candidate: host-1
    address: http://host-1
    election: managed
    probe: {paths: [/tmp]}
    hooks:
      onGranted: {command: [journald, version]}
      onRevoked: {command: [journald, version]}
---
apiVersion: v1
kind: Pod
metadata: {name: agent}
spec:
  containers:
    - name: agent
      image: IMAGE
      args: [agent, --config, /config/agent.yaml]
      volumeMounts: [{name: config, mountPath: /config}]
  volumes: [{name: config, configMap: {name: agent}}]
