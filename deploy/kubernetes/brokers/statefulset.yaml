apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: stratalog
  labels: { app.kubernetes.io/name: stratalog }
spec:
  serviceName: stratalog-brokers
  # The first three are the controllers. More may be added at any time; before removing some, decommission them.
  replicas: 3
  # A broker becomes ready only when a majority of the controllers is up, so the pods must start in parallel.
  podManagementPolicy: Parallel
  # Gives a restarted broker's replicas time to catch up before a rolling update restarts the next broker.
  minReadySeconds: 30
  selector:
    matchLabels: { app.kubernetes.io/name: stratalog }
  template:
    metadata:
      labels: { app.kubernetes.io/name: stratalog }
    spec:
      # Longer than the setting shutdown.grace.ms.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: stratalog }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: stratalog }
      containers:
        - name: broker
          image: stratalog
          args: [broker, --config, /etc/stratalog/broker.toml]
          env:
            # 0 for the pod stratalog-0, and so on. Kubernetes has this label since 1.28.
            - name: STRATALOG_BROKER__ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: STRATALOG_BROKER__RACK
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: STRATALOG_BROKER__HOST
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: STRATALOG_ADVERTISED
              value: $(POD_NAME).stratalog-brokers.$(POD_NAMESPACE).svc:9400
            - name: STRATALOG_PEER__ADVERTISED
              value: $(POD_NAME).stratalog-brokers.$(POD_NAMESPACE).svc:9500
            - name: STRATALOG_CONTROLLERS
              value: 0@stratalog-0.stratalog-brokers.$(POD_NAMESPACE).svc:9500,1@stratalog-1.stratalog-brokers.$(POD_NAMESPACE).svc:9500,2@stratalog-2.stratalog-brokers.$(POD_NAMESPACE).svc:9500
          ports:
            - { name: client, containerPort: 9400 }
            - { name: peer, containerPort: 9500 }
          # A broker that waits for the others, or recovers a large log, is still starting, and must not be restarted.
          startupProbe:
            httpGet: { path: /readyz, port: client }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: { path: /livez, port: client }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: client }
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/stratalog }
      volumes:
        - name: settings
          configMap: { name: stratalog }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 100Gi } }
