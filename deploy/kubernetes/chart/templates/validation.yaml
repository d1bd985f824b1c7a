{{- /* Rejects the combinations of values that values.schema.json cannot describe clearly. Renders nothing. */}}
{{- $name := include "stratalog.name" . }}
{{- $settings := include "stratalog.settings" . | fromJson }}
{{- $security := .Values.security }}
{{- $external := .Values.external }}

{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,42}[a-z0-9])?$" $name) }}
{{- fail (printf "the name %s must be a DNS label of at most 44 characters that begins with a letter: set fullnameOverride" $name) }}
{{- end }}
{{- if regexMatch "^v?0\\.[1-5]\\." (toString .Values.image.tag) }}
{{- fail "image.tag must be release 0.6.0 or later, because earlier ones do not support the feature level of the cluster" }}
{{- end }}
{{- if and .Values.replicas (lt (int .Values.replicas) (int .Values.controllers)) }}
{{- fail "replicas must be 0 or at least controllers: for a new cluster of one or two brokers, set controllers=1" }}
{{- end }}

{{- $previous := include "stratalog.previous" . | fromYaml }}
{{- if and (eq (int .Values.controllers) 1) (ge (int .Values.replicas) 3) (not .Values.joinOnly) (lt (int $previous.replicas) 3) }}
{{- fail "three or more replicas need controllers=3, or the first pod would create a second cluster after losing its volume" }}
{{- end }}
{{- range $setting, $value := $settings }}
{{- if and (kindIs "float64" $value) (gt $value 9007199254740992.0) }}
{{- fail (printf "settings: %s is too large for a number in Helm: quote it" $setting) }}
{{- end }}
{{- end }}

{{- with $previous.storage }}
{{- if ne . (include "stratalog.storage" $) }}
{{- fail (printf "storage must stay at %s, because Kubernetes allows no change: to grow the volumes, edit their claims" .) }}
{{- end }}
{{- end }}

{{- if hasKey (.Values.podLabels | default dict) "app.kubernetes.io/name" }}
{{- fail "podLabels must not contain app.kubernetes.io/name, by which services select the brokers" }}
{{- end }}
{{- if eq (get $settings "tls.client.certificates" | toString) "required" }}
{{- fail "settings must not require tls.client.certificates, because probes, backups and table writers have none" }}
{{- end }}

{{- $managed := list "data.dir" "listen" "peer.listen" "controllers" "join" "broker.processes" "tls" }}
{{- if ne .Values.rack.source "none" }}{{ $managed = append $managed "broker.rack" }}{{ end }}
{{- range include "stratalog.brokerEnv" . | fromYamlArray }}
{{- $managed = append $managed (trimPrefix "STRATALOG_" .name | lower | replace "__" ".") }}
{{- end }}
{{- range $managed }}
{{- if hasKey $settings . }}{{ fail (printf "settings must not contain %s, which the chart sets" .) }}{{ end }}
{{- end }}

{{- if not $security.enabled }}
{{- range $key, $value := pick $security "sharedCertificateSecret" "adminPasswordSecret" "superUsers" "plaintextInside" "migrationStep" }}
{{- if $value }}{{ fail (printf "security.%s needs security.enabled" $key) }}{{ end }}
{{- end }}
{{- range $key, $value := pick .Values "backup" "tableWriter" "monitoring" }}
{{- if $value.userSecret }}{{ fail (printf "%s.userSecret needs security.enabled" $key) }}{{ end }}
{{- end }}
{{- if and $external.enabled (not $external.allowUnsecured) }}
{{- fail "external.enabled would give everyone who reaches the services full access: set security.enabled, or external.allowUnsecured" }}
{{- end }}
{{- else if and $security.sharedCertificateSecret (not $security.adminPasswordSecret) }}
{{- fail "security.sharedCertificateSecret needs security.adminPasswordSecret" }}
{{- else if and .Values.monitoring.serviceMonitor (not .Values.monitoring.userSecret) (ne (get $settings "metrics.open" | toString) "true") }}
{{- fail "monitoring.serviceMonitor with security.enabled needs monitoring.userSecret, or the setting metrics.open" }}
{{- end }}

{{- if and $external.enabled $security.migrationStep (not $external.allowUnsecured) }}
{{- fail "external.enabled during security.migrationStep needs external.allowUnsecured" }}
{{- end }}
{{- if and $external.enabled (eq $external.type "LoadBalancer") (not (contains "{id}" $external.host)) }}
{{- fail "external.host must contain {id}, as in broker-{id}.example.com, because each broker has its own load balancer" }}
{{- end }}
{{- if and $external.loadBalancerSourceRanges (ne $external.type "LoadBalancer") }}
{{- fail "external.loadBalancerSourceRanges needs external.type=LoadBalancer" }}
{{- end }}
{{- if and .Values.backup.enabled (eq (empty .Values.backup.url) (empty .Values.backup.claimName)) }}
{{- fail "backup.enabled needs exactly one of backup.url and backup.claimName" }}
{{- end }}
