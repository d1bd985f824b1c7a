{{- /* Checks the new image, the new settings and the running cluster before an upgrade or a rollback changes anything. */}}
{{- if .Values.replicas }}
{{- $name := include "stratalog.name" . }}
{{- $previous := include "stratalog.previous" . | fromYaml }}
{{- $oldCount := int $previous.replicas }}
{{- $newCount := int .Values.replicas }}
{{- $restarts := and (not .Values.maintenance) (ne $previous.checksum (include "stratalog.brokerPod" . | sha256sum)) }}
{{- $claimedIds := list }}
{{- range $id := untilStep $oldCount $newCount 1 }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (printf "data-%s-%d" $name $id) }}{{ $claimedIds = append $claimedIds $id }}{{ end }}
{{- end }}
{{- /* The job mounts none of the brokers' volumes, because the upgrade itself may create their sources. */}}
{{- $mountPaths := list "/data" "/etc/stratalog-admin" "/etc/stratalog-security" }}
{{- range .Values.extraVolumeMounts }}{{ $mountPaths = append $mountPaths (clean .mountPath) }}{{ end }}
{{- $imageFiles := dict }}
{{- range $setting, $path := include "stratalog.settings" . | fromJson }}
{{- if and (hasSuffix ".file" $setting) (isAbs (toString $path)) }}
{{- $_ := set $imageFiles $setting $path }}
{{- range $mountPaths }}{{ if hasPrefix (print . "/") (print $path "/") }}{{ $_ := unset $imageFiles $setting }}{{ end }}{{ end }}
{{- end }}
{{- end }}
{{- $plan := dict "imageFiles" $imageFiles "name" $name "namespace" .Release.Namespace "newCount" $newCount "clientOptions" (include "stratalog.clientOptions" .) }}
{{- /* A rollback runs the job of its target revision, which cannot know the state of that time. */}}
{{- $plans := dict "rollback" $plan }}
{{- if and .Release.IsUpgrade (or $restarts (ne $oldCount $newCount)) }}
{{- $state := dict "oldCount" $oldCount "readyCount" $previous.readyCount "restarts" $restarts "wasInMaintenance" $previous.isInMaintenance "claimedIds" $claimedIds }}
{{- $_ := set $state "before" $previous.fixed }}
{{- $_ := set $state "after" (include "stratalog.fixed" . | fromJson) }}
{{- if not $previous.checksum }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $isOurs := and (eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" .) $.Release.Name) (eq .spec.serviceName (print .metadata.name "-brokers")) }}
{{- if and $isOurs (ne .metadata.name $name) (eq $oldCount 0) }}{{ $_ := set $state "oldName" .metadata.name }}{{ end }}
{{- end }}
{{- end }}
{{- $_ := set $plans "upgrade" (merge $state $plan) }}
{{- end }}
{{- /* The upgrade itself may create the service account, and the objects that variables refer to. */}}
{{- $pod := include "stratalog.pod" (list . "-upgrade-check") | fromYaml }}
{{- if and .Release.IsUpgrade (not (lookup "v1" "ServiceAccount" .Release.Namespace ($pod.spec.serviceAccountName | default "default"))) }}
{{- $_ := unset $pod.spec "serviceAccountName" }}
{{- end }}
{{- $env := concat (include "stratalog.brokerEnv" . | fromYamlArray | rest) (deepCopy (.Values.extraEnv | default list)) }}
{{- if .Values.tieredStorage.credentialsSecret }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}{{ $env = prepend $env (dict "name" . "value" "unused") }}{{ end }}
{{- end }}
{{- $envFrom := deepCopy (.Values.envFrom | default list) }}
{{- range concat $env $envFrom }}
{{- range pick (.valueFrom | default .) "secretKeyRef" "configMapKeyRef" "secretRef" "configMapRef" }}{{ $_ := set . "optional" true }}{{ end }}
{{- end }}
{{- range $operation, $plan := $plans }}
---
apiVersion: batch/v1
kind: Job
{{ include "stratalog.metadata" (list $ "-upgrade-check") }}
  annotations:
    helm.sh/hook: pre-{{ $operation }}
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
          {{- include "stratalog.container" $ | nindent 10 }}
          command:
            - sh
            - -c
            - stratalog broker --config /etc/stratalog/broker.toml --check-config && exec node /opt/stratalog/node_modules/stratalog/deploy/bin/upgrade-check.mjs "$0"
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
        {{- include "stratalog.settingsVolume" $ | nindent 8 }}
{{- end }}
{{- end }}
