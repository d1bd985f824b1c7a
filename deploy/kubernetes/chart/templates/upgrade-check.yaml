{{- /* Checks the new image, the new settings and the running cluster before an upgrade changes anything. */}}
{{- if and .Release.IsUpgrade .Values.replicas (not .Values.maintenance) (not (include "stratalog.isOldImage" .)) }}
{{- $name := include "stratalog.name" . }}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $oldCount := dig "spec" "replicas" 0 $set | int }}
{{- $newCount := int .Values.replicas }}
{{- $isChanged := ne (dig "metadata" "annotations" "checksum/pods" "" $set) (include "stratalog.brokerPod" . | sha256sum) }}
{{- $wasInMaintenance := eq (dig "spec" "updateStrategy" "type" "" $set) "OnDelete" }}
{{- $claimedIds := list }}
{{- range $id := untilStep $oldCount $newCount 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $id) }}{{ $claimedIds = append $claimedIds $id }}{{ end }}
{{- end }}
{{- if or $isChanged (ne $oldCount $newCount) }}
{{- $plan := dict "name" $name "namespace" .Release.Namespace "oldCount" $oldCount "newCount" $newCount "claimedIds" $claimedIds }}
{{- $_ := set $plan "restarts" (and $isChanged (not $wasInMaintenance)) }}
{{- $_ = set $plan "readyCount" (dig "status" "readyReplicas" 0 $set | int) }}
{{- $_ = set $plan "clientOptions" (include "stratalog.clientOptions" .) }}
{{- /* The upgrade itself may create the service account, and the objects that variables refer to. */}}
{{- $pod := include "stratalog.pod" (list . "-upgrade-check") | fromYaml }}
{{- if not (lookup "v1" "ServiceAccount" .Release.Namespace ($pod.spec.serviceAccountName | default "default")) }}
{{- $_ = unset $pod.spec "serviceAccountName" }}
{{- end }}
{{- $env := concat (include "stratalog.brokerEnv" . | fromYamlArray | rest) (deepCopy (.Values.extraEnv | default list)) }}
{{- $envFrom := deepCopy (.Values.envFrom | default list) }}
{{- range concat $env $envFrom }}
{{- range pick (.valueFrom | default .) "secretKeyRef" "configMapKeyRef" "secretRef" "configMapRef" }}{{ $_ = set . "optional" true }}{{ end }}
{{- end -}}
apiVersion: batch/v1
kind: Job
{{ include "stratalog.metadata" (list . "-upgrade-check") }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 86400
  template:
    metadata: {{- toYaml $pod.metadata | nindent 6 }}
    spec:
      {{- toYaml $pod.spec | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "stratalog.container" . | nindent 10 }}
          command:
            - sh
            - -c
            - stratalog broker --config /etc/stratalog/broker.toml --print-config >/dev/null && exec node /opt/stratalog/node_modules/stratalog/deploy/bin/upgrade-check.mjs "$0"
            - {{ toJson $plan | quote }}
          env: {{- toYaml $env | nindent 12 }}
          {{- with $envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { cpu: "1", memory: 512Mi }
          volumeMounts:
            - { name: settings, mountPath: /etc/stratalog }
      volumes:
        {{- include "stratalog.settingsVolume" . | nindent 8 }}
{{- end }}
{{- end }}
