apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: kube-scheduler, namespace: kube-system}
spec: {holderIdentity: node-1, leaseDurationSeconds: 3600, acquireTime: "NOW", renewTime: "NOW"}
