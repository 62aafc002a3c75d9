apiVersion: apps/v1
kind: StatefulSet
metadata: {name: druid-overlord}
spec:
  serviceName: druid
  selector: {matchLabels: {app: druid}}
  template:
    metadata: {labels: {app: druid}}
    spec: {containers: [{name: druid, image: none}]}
