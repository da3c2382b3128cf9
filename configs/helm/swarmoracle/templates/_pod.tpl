{{/* The template of the pods. Every change of it restarts them. */}}
{{- define "swarmoracle.pod" -}}
{{- $backups := .Values.backups -}}
metadata:
  labels: {{- include "swarmoracle.selector" . | nindent 4 }}
  annotations:
    # Settings are read at startup, so a change rolls the pods. A new certificate does not.
    checksum/settings: {{ include "swarmoracle.settings" . | sha256sum }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  terminationGracePeriodSeconds: 30
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
  nodeSelector: {{ toJson .Values.nodeSelector }}
  tolerations: {{ toJson .Values.tolerations }}
  securityContext: {{ toJson .Values.podSecurityContext }}
  {{- $isOnePerHost := eq .Values.spreading.hosts "DoNotSchedule" }}
  {{- if $isOnePerHost }}
  # This binds every pod, because any of them can become a validator, a voter or a swarm's host.
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{- include "swarmoracle.selector" . | nindent 14 }}
  {{- end }}
  # Without nodeTaintsPolicy, a host that no pod can use would count as the emptiest.
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: {{ .Values.spreading.zones }}
      nodeTaintsPolicy: Honor
      labelSelector:
        matchLabels: {{- include "swarmoracle.selector" . | nindent 10 }}
    {{- if not $isOnePerHost }}
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      nodeTaintsPolicy: Honor
      labelSelector:
        matchLabels: {{- include "swarmoracle.selector" . | nindent 10 }}
    {{- end }}
  containers:
    - name: node
      image: {{ required "set image in plan/values.yaml, and pass -f plan/values.json -f plan/values.yaml" .Values.image | quote }}
      imagePullPolicy: {{ .Values.imagePullPolicy }}
      env:
        - name: POD
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        - name: ADDRESS
          valueFrom:
            fieldRef: {fieldPath: status.podIP}
        - name: SEEDS
          value: {{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:4001
        - {name: SETTINGS, value: /run/settings/settings.json}
      ports:
        - {name: peers, containerPort: 4001, protocol: UDP}
        - {name: agents, containerPort: 8001, protocol: TCP}
      # Rollouts and the disruption budget wait until a new pod has caught up, however long that
      # takes. As a readiness probe, it would take every pod out of service in a partition.
      startupProbe:
        httpGet: {path: "/ready?safe=1", port: agents, scheme: HTTPS}
        periodSeconds: 2
        timeoutSeconds: 3
        failureThreshold: 2147483647
      readinessProbe:
        httpGet: {path: /ready, port: agents, scheme: HTTPS}
        periodSeconds: 2
        timeoutSeconds: 3
      livenessProbe:
        httpGet: {path: /health, port: agents, scheme: HTTPS}
        periodSeconds: 10
        timeoutSeconds: 3
        failureThreshold: 6
      resources: {{ toJson .Values.resources }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /var/lib/swarmoracle}
        # Only this pod's keys: a pod with those of all initial members is a quorum. An entry
        # that does not exist appears as an empty directory.
        - name: {{ if .Values.foundersClaim }}founders{{ else }}nodes{{ end }}
          mountPath: /run/founders/own.tar
          subPathExpr: $(POD).tar
          readOnly: true
        - {name: nodes, mountPath: /run/founders/own.key, subPathExpr: $(POD).key, readOnly: true}
        - {name: nodes, mountPath: /run/founders/group.invitation, subPath: group.invitation, readOnly: true}
        - {name: nodes, mountPath: /run/founders/group.key, subPath: group.key, readOnly: true}
        # A subPath would not see a renewed certificate.
        - {name: tls, mountPath: /run/tls, readOnly: true}
        - {name: settings, mountPath: /run/settings, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- if $backups.enabled }}
        - name: backups
          mountPath: /var/backups/swarmoracle
          {{- if $backups.existingClaim }}
          subPathExpr: $(POD)
          {{- end }}
        {{- end }}
  volumes:
    - name: nodes
      secret: {secretName: {{ .Release.Name }}-nodes, defaultMode: 0400}
    - name: tls
      secret: {secretName: {{ include "swarmoracle.tlsSecret" . }}, defaultMode: 0400}
    - name: settings
      configMap: {name: {{ .Release.Name }}-settings}
    - name: tmp
      emptyDir: {}
    {{- with .Values.foundersClaim }}
    - name: founders
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
    {{- if and $backups.enabled $backups.existingClaim }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ quote $backups.existingClaim }}}
    {{- end }}
{{- end }}
