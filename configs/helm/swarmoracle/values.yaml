# docs/reference/containers.md explains these values.

# The node image, with its tag or digest.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Raising it adds nodes. The chart refuses to lower it until `member remove` has removed them.
replicas: 4

resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}

storage:
  size: 20Gi
  className: ""

backups:
  # Kubernetes cannot add a claim template to a StatefulSet, or remove one. After the installation,
  # `enabled` can therefore change only if there is an `existingClaim`.
  enabled: true
  size: 20Gi
  className: ""
  # A claim that all pods can write to, instead of one for each pod.
  existingClaim: ""
  everySeconds: 300
  keepDays: 7
  # In addition to the cluster's setting backupRecipients.
  recipients: []

spreading:
  # DoNotSchedule leaves a pod pending rather than fill the zones unevenly.
  zones: ScheduleAnyway
  # One pod on each host. ScheduleAnyway lets pods share a host, as in a test cluster.
  hosts: DoNotSchedule
# Pass --set skipPodChecks=true to one command to upgrade whatever the state of the pods.
skipPodChecks: false

# OpenShift assigns its own IDs: set runAsUser, runAsGroup and fsGroup to null there.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 997
  runAsGroup: 997
  fsGroup: 997
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {}
tolerations: []
podAnnotations: {}

service:
  type: ClusterIP
  annotations: {}

serviceMonitor:
  enabled: false
  # A secret whose key `token` holds an agent's token.
  tokenSecret: ""
  interval: 15s
  labels: {}

# Merged into every node.json.
settings: {}

tls:
  # A secret with tls.crt, tls.key and ca.crt, such as cert-manager's, instead of the values below.
  existingSecret: ""
  certificate: ""
  privateKey: ""
  authority: ""

# A claim with POD.tar for each initial member, if the archives are too large for a secret.
foundersClaim: ""

# `swarmoracle cluster plan --helm` writes these and the certificate to values.json.
release: ""
clusterDomain: cluster.local
founders: {}
group:
  invitation: ""
  masterKey: ""
