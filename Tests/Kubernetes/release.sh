#!/usr/bin/env bash
# Builds the image, and runs release.py against Kubernetes' own API server and controllers.
# kubelet.py stands in for the scheduler, the kubelet and DNS.
#
#   Tests/Kubernetes/release.sh EXECUTABLE PACKAGE [UNITTEST_ARGUMENT...]
#
# Needs root, and exits with 77 without it.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
source Tests/Kubernetes/tools.sh

if [ "$(id -u)" -ne 0 ] || ! unshare --net --mount --pid --fork true; then
  echo 'not tried here: it needs root, and namespaces'
  exit 77
fi
install_tools cluster kubernetes-server kubernetes-client etcd
needs buildah debootstrap dnsmasq-base iproute2

export BUILDAH_ISOLATION=chroot BUILDAH_FORMAT=docker
export CONTAINERS_STORAGE_CONF="$work/storage.conf" CONTAINERS_CONF="$work/containers.conf"
printf '[storage]\ndriver="overlay"\ngraphroot="%s/graph"\nrunroot="%s/run"\n' "$work" "$work" \
  >"$CONTAINERS_STORAGE_CONF"
printf '[containers]\ndefault_ulimits=["nofile=20000:20000","nproc=4096:4096"]\n' \
  >"$CONTAINERS_CONF"

# No registry is needed for a base image that is bootstrapped from Debian's packages.
base="$PWD/.build/kubernetes/debian-12"
if [ ! -e "$base.tar" ]; then
  step 'Debian 12' unshare --mount debootstrap --variant=minbase bookworm "$work/base"
  tar -C "$work/base" -cf "$base.partial" .
  mv "$base.partial" "$base.tar"
fi
mkdir "$work/context"
cp "$2" configs/containers/{Dockerfile,run-node} "$work/context"
# Its mounts end with its mount namespace. The inner shell expands the variables.
# shellcheck disable=SC2016
step 'the image' unshare --mount bash -ec '
  container="$(buildah from scratch)"
  buildah add --quiet "$container" "$1" /
  buildah commit --quiet "$container" debian:12
  buildah build --pull-never --tag swarmoracle:1 --tag swarmoracle:2 "$2"' \
  - "$base.tar" "$work/context"

unshare --net --mount --pid --fork --kill-child --mount-proc \
  Tests/Kubernetes/control-plane.sh "$work/state" \
  python3 Tests/Kubernetes/release.py "$program" "$work/state" --verbose "${@:3}"
