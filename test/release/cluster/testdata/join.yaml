# A pod that identifies itself by its service account.
apiVersion: v1
kind: Pod
metadata: {name: join}
spec:
  restartPolicy: OnFailure
  containers:
    - name: join
      image: IMAGE
      args: [publish, join, shop, candidate=default, incarnation=1, components=billing, --wait=stored,
        "--server=https://journald.leaders:8086", --ca-file=/identity/ca.crt, --token-file=/identity/token]
      volumeMounts: [{name: identity, mountPath: /identity}]
  volumes:
    - name: identity
      projected:
        sources:
          - configMap: {name: authority}
          - serviceAccountToken: {audience: leader-journald, path: token}
