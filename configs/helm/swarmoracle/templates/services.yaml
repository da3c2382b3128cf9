apiVersion: v1
kind: Service
metadata:
  name: {{ quote .Release.Name }}
  labels: {{- include "swarmoracle.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.service.annotations | nindent 4 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "swarmoracle.selector" . | nindent 4 }}
  ports:
    - {name: agents, port: 8001, targetPort: agents, appProtocol: https}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "swarmoracle.labels" . | nindent 4 }}
    app.kubernetes.io/component: peers
spec:
  # Nodes must resolve each other before they are ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "swarmoracle.selector" . | nindent 4 }}
  ports:
    - {name: peers, port: 4001, protocol: UDP}
    - {name: agents, port: 8001, protocol: TCP}
