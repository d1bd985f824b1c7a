# Generated from the chart: UPDATE=1 npm test -- running/chart
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: stratalog
  labels:
    app.kubernetes.io/name: stratalog
    app.kubernetes.io/part-of: stratalog
spec:
  serviceName: stratalog-brokers
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 30
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: stratalog
  template:
    metadata:
      labels:
        app.kubernetes.io/name: stratalog
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: stratalog
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: stratalog
      containers:
        - name: broker
          image: stratalog:latest
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          args:
            - broker
            - --config
            - /etc/stratalog/broker.toml
          startupProbe:
            httpGet:
              path: /readyz
              port: client
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet:
              path: /livez
              port: client
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz/replicas
              port: client
            periodSeconds: 5
            timeoutSeconds: 5
          env:
            - name: STRATALOG_BROKER__ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: STRATALOG_BROKER__RACK
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: STRATALOG_BROKER__HOST
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: STRATALOG_ADVERTISED
              value: $(POD_NAME).stratalog-brokers.$(POD_NAMESPACE).svc:9400
            - name: STRATALOG_PEER__ADVERTISED
              value: $(POD_NAME).stratalog-brokers.$(POD_NAMESPACE).svc:9500
            - name: STRATALOG_CONTROLLERS
              value: 0@stratalog-0.stratalog-brokers.$(POD_NAMESPACE).svc:9500,1@stratalog-1.stratalog-brokers.$(POD_NAMESPACE).svc:9500,2@stratalog-2.stratalog-brokers.$(POD_NAMESPACE).svc:9500
            - name: STRATALOG_JOIN
              value: stratalog-3.stratalog-brokers.$(POD_NAMESPACE).svc:9500,stratalog-4.stratalog-brokers.$(POD_NAMESPACE).svc:9500
          ports:
            - name: client
              containerPort: 9400
            - name: peer
              containerPort: 9500
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          volumeMounts:
            - name: data
              mountPath: /data
            - name: temporary
              mountPath: /tmp
            - name: settings
              mountPath: /etc/stratalog
      volumes:
        - name: temporary
          emptyDir: {}
        - name: settings
          configMap:
            name: stratalog
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 100Gi
