apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-settings
  labels: {{- include "swarmoracle.labels" . | nindent 4 }}
data:
  settings.json: {{ include "swarmoracle.settings" . | quote }}
