{{- include "swarmoracle.checkPlan" . -}}
{{- $backups := .Values.backups -}}
{{- $pod := include "swarmoracle.pod" . -}}
{{- include "swarmoracle.checkPods" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote .Release.Name }}
  labels: {{- include "swarmoracle.labels" . | nindent 4 }}
  annotations:
    checksum/pod: {{ sha256sum $pod | quote }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # No pod is ready before a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "swarmoracle.selector" . | nindent 6 }}
  template: {{- $pod | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "swarmoracle.claim" .Values.storage | nindent 8 }}
    {{- if and $backups.enabled (not $backups.existingClaim) }}
    - metadata: {name: backups}
      spec: {{- include "swarmoracle.claim" $backups | nindent 8 }}
    {{- end }}
