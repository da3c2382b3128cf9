{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ quote .Release.Name }}
  labels: {{- include "swarmoracle.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # The shipped alerts expect the job `swarmoracle`.
  jobLabel: app.kubernetes.io/name
  # This service also lists the pods that are not ready.
  selector:
    matchLabels: {{- include "swarmoracle.selector" . | nindent 6 }}
      app.kubernetes.io/component: peers
  endpoints:
    - port: agents
      scheme: https
      interval: {{ .Values.serviceMonitor.interval }}
      authorization:
        credentials:
          name: {{ required "serviceMonitor.tokenSecret must name a secret with an agent's token" .Values.serviceMonitor.tokenSecret | quote }}
          key: token
      tlsConfig:
        serverName: {{ .Release.Name }}.{{ .Release.Namespace }}.svc
        {{- if or .Values.tls.authority .Values.tls.existingSecret }}
        ca:
          secret: {name: {{ include "swarmoracle.tlsSecret" . }}, key: ca.crt}
        {{- end }}
{{- end }}
