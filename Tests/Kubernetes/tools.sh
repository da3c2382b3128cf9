# Puts Helm, and the named conda-forge packages, on the PATH; the scripts here source it after
# steps.sh. Without micromamba it exits with status 77. Downloads stay in .build/kubernetes.
# shellcheck shell=bash
install_tools() {
  local prefix="$PWD/.build/kubernetes/$1"
  shift
  PATH="$prefix/bin:$PATH"
  [ ! -x "$prefix/bin/helm" ] || return 0
  if ! command -v micromamba >/dev/null; then
    echo 'micromamba is not on the PATH'
    exit 77
  fi
  step 'Helm' micromamba create --yes --prefix "$prefix" --channel conda-forge kubernetes-helm "$@"
}

# Exits with status 77 unless the machine can run a control plane, and installs one.
install_control_plane() {
  if [ "$(id -u)" -ne 0 ] || ! unshare --net --mount --pid --fork true; then
    echo 'not tried here: it needs root, and namespaces'
    exit 77
  fi
  install_tools cluster kubernetes-server kubernetes-client etcd
  needs dnsmasq-base iproute2
}

# Runs a command beside a new control plane: in_control_plane STATE_DIRECTORY COMMAND...
in_control_plane() {
  unshare --net --mount --pid --fork --kill-child --mount-proc \
    Tests/Kubernetes/control-plane.sh "$@"
}
