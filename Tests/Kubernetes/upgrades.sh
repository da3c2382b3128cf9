#!/usr/bin/env bash
# Runs upgrades.py against Kubernetes' own API server, scheduler and controllers, with the newest
# Helm and with Helm 3. Its pods run no process, so it needs no image.
#
#   Tests/Kubernetes/upgrades.sh EXECUTABLE [UNITTEST_ARGUMENT...]
#
# Needs root, and exits with 77 without it.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
source Tests/Kubernetes/tools.sh

# Runs the tests with the Helm that is first on the PATH.
run_tests() {
  local state
  state="$(mktemp -d -p "$work")"
  helm version --short
  IDLE_PODS=1 in_control_plane "$state" \
    python3 Tests/Kubernetes/upgrades.py "$program" "$state" --verbose "$@"
}

install_control_plane
run_tests "${@:2}"
install_tools helm-3 'kubernetes-helm<4'
# Placement does not depend on Helm.
[ $# -gt 1 ] || set -- "$program" Upgrades
run_tests "${@:2}"
