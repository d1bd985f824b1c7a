# Node drains evict one broker at a time, so that partitions keep their majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: stratalog
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: stratalog }
