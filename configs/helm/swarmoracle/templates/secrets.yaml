apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-nodes
  labels: {{- include "swarmoracle.labels" . | nindent 4 }}
data:
  {{- range $pod, $founder := .Values.founders }}
  {{ $pod }}.tar: {{ quote $founder.archive }}
  {{ $pod }}.key: {{ b64enc $founder.masterKey }}
  {{- end }}
  group.invitation: {{ required "group.invitation is missing" .Values.group.invitation | b64enc }}
  group.key: {{ required "group.masterKey is missing" .Values.group.masterKey | b64enc }}
{{- if not .Values.tls.existingSecret }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ include "swarmoracle.tlsSecret" . }}
  labels: {{- include "swarmoracle.labels" . | nindent 4 }}
data:
  tls.crt: {{ required "tls.certificate is missing" .Values.tls.certificate | b64enc }}
  tls.key: {{ required "tls.privateKey is missing" .Values.tls.privateKey | b64enc }}
  ca.crt: {{ b64enc .Values.tls.authority | quote }}
{{- end }}
