{{/* Names, labels, and facts that several templates share. */}}

{{- define "stratalog.name" -}}
{{ .Values.fullnameOverride | default (print .Release.Name (ternary "" "-stratalog" .Chart.IsRoot)) }}
{{- end }}

{{/* A StatefulSet's selector cannot change, so this stays the only label in it. */}}
{{- define "stratalog.selector" -}}
app.kubernetes.io/name: {{ include "stratalog.name" . }}
{{- end }}

{{/* Takes the root context and a suffix for the name. Ends with the labels, so that callers can add some. */}}
{{- define "stratalog.metadata" -}}
{{- $root := first . -}}
metadata:
  name: {{ include "stratalog.name" $root }}{{ last . }}
  namespace: {{ $root.Release.Namespace | quote }}
  labels:
    {{ include "stratalog.selector" $root }}{{ if has (last .) (list "-table-writer" "-backup" "-upgrade-check") }}{{ last . }}{{ end }}
    app.kubernetes.io/part-of: stratalog
{{- end }}

{{- define "stratalog.serviceAccount" -}}
{{ .Values.serviceAccount.name | default (ternary (include "stratalog.name" .) "" .Values.serviceAccount.create) }}
{{- end }}

{{/* Not empty if the rack must be read from the node. From 1.35, Kubernetes copies the standard label to pods. */}}
{{- define "stratalog.readsNode" -}}
{{- $isOnPod := and (eq .Values.rack.nodeLabel "topology.kubernetes.io/zone") (semverCompare ">=1.35.0-0" .Capabilities.KubeVersion.Version) }}
{{- if and (eq .Values.rack.source "zone") (not $isOnPod) }}true{{ end }}
{{- end }}

{{/* The Secret and the key of the CA certificate. */}}
{{- define "stratalog.ca" -}}
name: {{ .Values.security.sharedCertificateSecret | default .Values.security.secret }}
key: {{ if .Values.security.sharedCertificateSecret }}ca.crt{{ else }}broker-0.ca.pem{{ end }}
{{- end }}

{{/* The options that `stratalog` needs within a broker's pod. */}}
{{- define "stratalog.clientOptions" -}}
{{- with .Values.security }}{{ if .enabled -}}
--bootstrap {{ include "stratalog.name" $ }}:{{ $.Values.service.port }} --tls-ca /etc/stratalog-security/ca.pem --login admin --password-file {{ if .adminPasswordSecret }}/etc/stratalog-admin/password{{ else }}/etc/stratalog-security/admin.password{{ end }}
{{- end }}{{ end }}
{{- end }}

{{- define "stratalog.storage" -}}
size {{ .Values.storage.size }}, className "{{ .Values.storage.className }}"
{{- end }}

{{/* What the StatefulSet in the cluster says of the release before this change. All of it is empty without one. */}}
{{- define "stratalog.previous" -}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "stratalog.name" .) }}
{{- $annotations := dig "metadata" "annotations" (dict) $set -}}
checksum: {{ get $annotations "checksum/pods" | quote }}
storage: {{ get $annotations "stratalog/storage" | quote }}
fixed: {{ get $annotations "stratalog/fixed" | default "{}" }}
replicas: {{ max (dig "spec" "replicas" 0 $set) (get $annotations "stratalog/replicas") }}
readyCount: {{ dig "status" "readyReplicas" 0 $set }}
isInMaintenance: {{ eq (dig "spec" "updateStrategy" "type" "" $set) "OnDelete" }}
{{- end }}

{{/* What an upgrade must not change, or only in steps. The steps of security are 0 (off), 1, 2 and 3 (on). */}}
{{- define "stratalog.fixed" -}}
{{- $settings := include "stratalog.settings" . | fromJson }}
{{- $step := ternary (int (.Values.security.migrationStep | default 3)) 0 .Values.security.enabled }}
{{- $hasBucket := not (empty (or .Values.tieredStorage.url (get $settings "remote.storage.url"))) }}
{{- dict "securityStep" $step "hasBucket" $hasBucket "site" (get $settings "broker.site") | toJson }}
{{- end }}
