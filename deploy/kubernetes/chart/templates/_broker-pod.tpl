{{/* The pod template of the brokers. */}}

{{- define "stratalog.brokerPod" -}}
{{- $security := .Values.security }}
{{- $readsNode := include "stratalog.readsNode" . }}
{{- $scheme := ternary ", scheme: HTTPS" "" $security.enabled }}
{{- $graceMs := get (include "stratalog.settings" . | fromJson) "shutdown.grace.ms" | default 10000 -}}
{{ include "stratalog.pod" (list . "") }}
  terminationGracePeriodSeconds: {{ add 20 (div $graceMs 1000) }}
  affinity:
    {{- with .Values.affinity }}{{ toYaml . | nindent 4 }}{{ else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: { {{ include "stratalog.selector" . }} }
    {{- end }}
  topologySpreadConstraints:
    {{- with .Values.topologySpreadConstraints }}{{ toYaml . | nindent 4 }}{{ else }}
    - maxSkew: 1
      topologyKey: {{ .Values.rack.nodeLabel }}
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: { {{ include "stratalog.selector" . }} }
    {{- end }}
  {{- if $readsNode }}
  initContainers:
    - name: rack
      {{- include "stratalog.container" . | nindent 6 }}
      command: [node, /opt/stratalog/node_modules/stratalog/deploy/bin/node-rack.mjs]
      args: ["$(NODE_NAME)", {{ quote .Values.rack.nodeLabel }}, /etc/stratalog-shared/broker.toml, /etc/stratalog/broker.toml]
      env:
        - name: NODE_NAME
          valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - { name: settings, mountPath: /etc/stratalog-shared }
        - { name: settings-with-rack, mountPath: /etc/stratalog }
        - { name: api-access, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
  {{- end }}
  containers:
    - name: broker
      {{- include "stratalog.container" . | nindent 6 }}
      {{- if .Values.maintenance }}
      command: [sh, -c, "trap 'exit 0' TERM; echo in maintenance, so no broker runs; sleep infinity & wait"]
      {{- else }}
      {{- if and .Values.external.enabled (eq .Values.external.type "NodePort") }}
      # Kubernetes cannot add numbers, so a shell puts this broker's node port into the listener.
      command:
        - sh
        - -c
        - STRATALOG_LISTENERS=${STRATALOG_LISTENERS%:*}:$$(({{ add1 .Values.external.nodePort }} + STRATALOG_BROKER__ID)) exec stratalog "$@"
        - stratalog
      {{- end }}
      args: [broker, --config, /etc/stratalog/broker.toml]
      # A broker that waits for the others, or recovers a large log, is still starting, and must not be restarted.
      startupProbe:
        httpGet: { path: /readyz, port: client{{ $scheme }} }
        periodSeconds: 5
        timeoutSeconds: 5
        failureThreshold: 720
      livenessProbe:
        httpGet: { path: /livez, port: client{{ $scheme }} }
        periodSeconds: 10
        timeoutSeconds: 10
        failureThreshold: 6
      {{- end }}
      # Rolling updates and evictions wait for it, so it succeeds only once the broker's replicas have caught up.
      readinessProbe:
        httpGet: { path: /readyz/replicas, port: client{{ $scheme }} }
        periodSeconds: 5
        timeoutSeconds: 5
      env:
        {{- include "stratalog.brokerEnv" . | nindent 8 }}
        {{- with .Values.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- if or .Values.envFrom .Values.tieredStorage.credentialsSecret }}
      envFrom:
        {{- with .Values.tieredStorage.credentialsSecret }}
        - secretRef: { name: {{ . }} }
        {{- end }}
        {{- with .Values.envFrom }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      ports:
        - { name: client, containerPort: 9400 }
        - { name: peer, containerPort: 9500 }
        {{- if .Values.external.enabled }}
        - { name: external, containerPort: 9410 }
        {{- end }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - { name: data, mountPath: /data }
        - { name: temporary, mountPath: /tmp }
        - { name: settings{{ if $readsNode }}-with-rack{{ end }}, mountPath: /etc/stratalog }
        {{- if $security.sharedCertificateSecret }}
        - { name: security, mountPath: /etc/stratalog-security, readOnly: true }
        {{- else if $security.enabled }}
        # Only this broker's files are mounted. Kubernetes does not update such mounts in a running pod.
        {{- range list "broker.pem" "broker.key" "ca.pem" "admin.password" }}
        - name: security
          subPathExpr: broker-$(STRATALOG_BROKER__ID).{{ . }}
          mountPath: /etc/stratalog-security/{{ . }}
          readOnly: true
        {{- end }}
        {{- end }}
        {{- if $security.adminPasswordSecret }}
        - { name: admin, mountPath: /etc/stratalog-admin, readOnly: true }
        {{- end }}
        {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - { name: temporary, emptyDir: {} }
    {{- include "stratalog.settingsVolume" . | nindent 4 }}
    {{- if $readsNode }}
    - { name: settings-with-rack, emptyDir: {} }
    - name: api-access
      projected:
        sources:
          - serviceAccountToken: { path: token }
          - configMap: { name: kube-root-ca.crt }
    {{- end }}
    {{- if $security.enabled }}
    - name: security
      secret:
        secretName: {{ $security.sharedCertificateSecret | default $security.secret }}
        defaultMode: 288 # 0440
        {{- if $security.sharedCertificateSecret }}
        items: [{ key: tls.crt, path: broker.pem }, { key: tls.key, path: broker.key }, { key: ca.crt, path: ca.pem }]
        {{- end }}
    {{- end }}
    {{- with $security.adminPasswordSecret }}
    - { name: admin, secret: { secretName: {{ . }}, defaultMode: 288 } }
    {{- end }}
    {{- with .Values.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
