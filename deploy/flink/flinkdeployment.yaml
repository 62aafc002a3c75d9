# A session cluster of Flink's Kubernetes operator with the plug-in.
#   kubectl create configmap journald-flink --from-file=journald-flink.jar
#   kubectl apply -f flinkdeployment.yaml
apiVersion: flink.apache.org/v1beta1
kind: FlinkDeployment
metadata:
  name: my-flink
spec:
  image: flink:1.20
  flinkVersion: v1_20
  serviceAccount: flink
  flinkConfiguration:
    high-availability.type: kubernetes
    high-availability.storageDir: s3://my-bucket/flink-ha
    # Otherwise the jar's volume replaces the first one of a spec.podTemplate.
    kubernetes.operator.pod-template.merge-arrays-by-name: "true"
    # journald.server: https://journald:8086 # reports to journald, with a token: see journald.yaml
  jobManager:
    replicas: 2
    resource:
      memory: 2048m
      cpu: 1
    podTemplate:
      spec:
        containers:
          - name: flink-main-container
            volumeMounts:
              - name: journald-flink
                mountPath: /opt/flink/lib/journald-flink.jar
                subPath: journald-flink.jar
        volumes:
          - name: journald-flink
            configMap:
              name: journald-flink
  taskManager:
    resource:
      memory: 2048m
      cpu: 1
