#!/usr/bin/env bash
# Lints the Helm chart, and renders it with the values of a plan.
#
#   Tests/Kubernetes/chart.sh [EXECUTABLE]      default: .build/release/swarmoracle
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
source Tests/Kubernetes/tools.sh

install_tools helm
tools="$(Tests/virtualenv tools)"
chart=configs/helm/swarmoracle
"$program" cluster plan --helm db.prod --dir "$work/plan" >/dev/null
values=(--namespace prod -f "$work/plan/values.json" -f "$work/plan/values.yaml"
  --set image=swarmoracle:test)

# Renders the chart with further options, and validates the result against Kubernetes' schemas.
render() {
  helm template db "$chart" "${values[@]}" "${@:2}" >"$work/rendered.yaml"
  step "$1" "$tools/kubernetes-validate" --strict "$work/rendered.yaml"
}

has() { step "it has $1" grep -qF -e "$1" "$work/rendered.yaml"; }

# Checks that Helm fails with these words.
is_refused() {
  if helm template "$2" "$chart" "${@:3}" >"$work/output" 2>&1 ||
    ! grep -qF "$1" "$work/output"; then
    printf 'failed: helm does not fail with "%s"\n' "$1" >&2
    cat "$work/output" >&2
    return 1
  fi
  printf 'passed: helm says "%s"\n' "$1"
}

step 'helm lint' helm lint --strict "$chart" "${values[@]}"
render 'the default values'
has '/ready?safe=1'
has 'podAntiAffinity'
render 'existing claims and secrets' --set replicas=6 --set tls.existingSecret=issued \
  --set backups.existingClaim=shared --set foundersClaim=restored --set settings.region=eu \
  --set spreading.hosts=ScheduleAnyway --set 'backups.recipients={sor1_further}'
has 'sor1_further'
has 'secretName: "issued"'
has 'claimName: "restored"'
render 'no backups' --set backups.enabled=false
step 'it has no backups' test "$(grep -c /var/backups "$work/rendered.yaml")" = 0
helm template db "$chart" "${values[@]}" --set serviceMonitor.enabled=true \
  --set serviceMonitor.tokenSecret=prometheus >"$work/rendered.yaml"
has 'kind: ServiceMonitor'

is_refused 'cluster plan --helm db.default' db --set image=x
is_refused 'planned with --helm db.prod' other "${values[@]}"
is_refused 'set image in plan/values.yaml' db "${values[@]}" --set image=
is_refused 'replicas' db "${values[@]}" --set replicas=3
is_refused 'replica' db "${values[@]}" --set replica=5
is_refused 'tokenSecret' db "${values[@]}" --set serviceMonitor.enabled=true
