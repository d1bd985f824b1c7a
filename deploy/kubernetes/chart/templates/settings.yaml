{{- /* Only the pods of charts before 0.5.0 read it. It keeps its content until a rolling update has replaced them. */}}
{{- $name := include "stratalog.name" . }}
{{- $text := include "stratalog.settingsFile" . }}
{{- $previous := include "stratalog.previous" . | fromYaml }}
{{- if or (not $previous.checksum) $previous.isRolling }}
{{- $text = lookup "v1" "ConfigMap" .Release.Namespace $name | dig "data" "broker.toml" $text }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
{{ include "stratalog.metadata" (list . "") }}
data:
  broker.toml: {{ quote $text }}
