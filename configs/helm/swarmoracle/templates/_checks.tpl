{{/* Refuses values with which the pods would form no cluster, or could not read their volumes. */}}
{{- define "swarmoracle.checkPlan" -}}
{{- $release := printf "%s.%s" .Release.Name .Release.Namespace }}
{{- if not .Values.founders }}
  {{- fail (printf "run 'swarmoracle cluster plan --helm %s', and pass -f plan/values.json -f plan/values.yaml" $release) }}
{{- end }}
{{- if ne .Values.release $release }}
  {{- fail (printf "the values were planned with --helm %s, but this release is %s" .Values.release $release) }}
{{- end }}
{{- range $pod, $founder := .Values.founders }}
  {{- if not (or $founder.archive $.Values.foundersClaim) }}
    {{- fail (printf "the archive of %s is too large for a secret; set foundersClaim in plan/values.yaml" $pod) }}
  {{- end }}
{{- end }}
{{- with lookup "v1" "Secret" .Release.Namespace (printf "%s-nodes" .Release.Name) }}
  {{- if ne (get .data "group.key") (b64enc $.Values.group.masterKey) }}
    {{- fail (printf "this release was installed from another plan; pass that plan's values.json, which 'helm get values %s --output json' also prints" $.Release.Name) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Refuses an upgrade that would harm the running pods. `helm template` sees none. */}}
{{- define "swarmoracle.checkPods" -}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if and $running (not .Values.skipPodChecks) }}
  {{- $hosts := dict }}
  {{- $ready := list }}
  {{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
    {{- if and (eq (dig "spec" "subdomain" "" .) $running.spec.serviceName) (not .metadata.deletionTimestamp) }}
      {{- $name := .metadata.name }}
      {{- $_ := set $hosts $name (dig "spec" "nodeName" "" .) }}
      {{- range .status.conditions }}
        {{- if and (eq .type "Ready") (eq .status "True") }}
          {{- $ready = append $ready $name }}
        {{- end }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $kept := list }}
  {{- range until (int $running.spec.replicas) }}
    {{- $pod := printf "%s-%d" $.Release.Name . }}
    {{- if lt . (int $.Values.replicas) }}
      {{- $kept = append $kept $pod }}
    {{- else if has $pod $ready }}
      {{- /* A node that was removed from the cluster is not ready. */}}
      {{- fail (printf "replicas is %d, which would stop the member %s; set 'replicas: %d' in plan/values.yaml, or first run 'swarmoracle member drain %s' and 'swarmoracle member remove %s'" (int $.Values.replicas) $pod (int $running.spec.replicas) $pod $pod) }}
    {{- end }}
  {{- end }}
  {{- if ne (dig "metadata" "annotations" "checksum/pod" "" $running) (include "swarmoracle.pod" . | sha256sum) }}
    {{- include "swarmoracle.checkRollout" (dict "pods" $kept "ready" $ready) }}
    {{- if eq .Values.spreading.hosts "DoNotSchedule" }}
      {{- include "swarmoracle.checkHosts" (dict "pods" $kept "hosts" $hosts) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
A rollout goes from the highest pod down, and notices a pod that is not ready only when it gets there. Pods that are not
ready above all others are replaced first, so a failed rollout can be corrected.
*/}}
{{- define "swarmoracle.checkRollout" -}}
{{- $down := "" }}
{{- range .pods }}
  {{- if not (has . $.ready) }}
    {{- $down = . }}
  {{- else if $down }}
    {{- fail (printf "this change would restart %s while %s is not ready; run 'kubectl wait --for=condition=Ready pod/%s' first, or add --set skipPodChecks=true if this change is what that pod needs" . $down $down) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* A restarted pod would not return to a host that it shares, and may find no other. */}}
{{- define "swarmoracle.checkHosts" -}}
{{- $tenants := dict }}
{{- range $pod := .pods }}
  {{- with get $.hosts $pod }}
    {{- if hasKey $tenants . }}
      {{- fail (printf "%s and %s share the host %s, but each pod needs its own; add a host and run 'kubectl delete pod %s', or, for a test cluster, add 'spreading: {hosts: ScheduleAnyway}' to plan/values.yaml" (get $tenants .) $pod . $pod) }}
    {{- end }}
    {{- $_ := set $tenants . $pod }}
  {{- end }}
{{- end }}
{{- end }}
