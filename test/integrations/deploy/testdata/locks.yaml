# A lock of each kind that lapses after a second, and the pod of their holder.
apiVersion: v1
kind: Pod
metadata: {name: holder}
spec: {containers: [{name: main, image: none}]}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: held}
spec: {holderIdentity: holder, leaseDurationSeconds: 3600, acquireTime: "NOW", renewTime: "NOW"}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: lapsing}
spec: {holderIdentity: holder, leaseDurationSeconds: 1, acquireTime: "NOW", renewTime: "NOW"}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lapsing
  annotations:
    control-plane.alpha.kubernetes.io/leader: >-
      {"holderIdentity": "holder", "leaseDurationSeconds": 1, "acquireTime": "NOW", "renewTime": "NOW"}
---
apiVersion: v1
kind: Endpoints
metadata:
  name: lapsing
  annotations:
    control-plane.alpha.kubernetes.io/leader: >-
      {"holderIdentity": "holder", "leaseDurationSeconds": 1, "acquireTime": "NOW", "renewTime": "NOW"}
---
# A holder with the name of a node is sought among that node's pods.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: host-network}
spec: {holderIdentity: node-1_id, leaseDurationSeconds: 3600, acquireTime: "NOW", renewTime: "NOW"}
