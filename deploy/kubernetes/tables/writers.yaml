apiVersion: apps/v1
kind: Deployment
metadata:
  name: stratalog-table-writer
  labels: { app.kubernetes.io/name: stratalog-table-writer, app.kubernetes.io/part-of: stratalog }
spec:
  # Writers share the tables, and take over from each other.
  replicas: 2
  selector:
    matchLabels: { app.kubernetes.io/name: stratalog-table-writer }
  template:
    metadata:
      labels: { app.kubernetes.io/name: stratalog-table-writer }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: writer
          image: stratalog
          args: [table, run, --parallel, "2"]
          env:
            - name: STRATALOG_BOOTSTRAP
              value: stratalog:9400
          envFrom:
            # For example AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
            - secretRef: { name: stratalog-tables, optional: true }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
