{{- define "swarmoracle.selector" -}}
app.kubernetes.io/name: swarmoracle
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- define "swarmoracle.labels" -}}
{{ include "swarmoracle.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "swarmoracle.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" .Release.Name) | quote }}
{{- end }}

{{/* The JSON merge patch that every node applies to its node.json at each start. */}}
{{- define "swarmoracle.settings" -}}
{{- $settings := deepCopy .Values.settings }}
{{- $api := dict "certificateFile" "/run/tls/tls.crt" "privateKeyFile" "/run/tls/tls.key" }}
{{- $_ := set $settings "api" (merge $api ($settings.api | default dict)) }}
{{- if .Values.backups.enabled }}
{{- $backup := pick .Values.backups "everySeconds" "keepDays" "recipients" }}
{{- $_ := set $backup "directory" "/var/backups/swarmoracle/archives" }}
{{- $_ := set $settings "backup" (merge $backup ($settings.backup | default dict)) }}
{{- end }}
{{- toJson $settings }}
{{- end }}

{{- define "swarmoracle.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests:
    storage: {{ quote .size }}
{{- end }}
