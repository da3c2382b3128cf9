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
