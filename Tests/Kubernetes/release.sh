#!/usr/bin/env bash
# Builds the image, and runs release.py against Kubernetes' own API server, scheduler and
# controllers. kubelet.py stands in for the kubelet, a volume provisioner and DNS.
#
#   Tests/Kubernetes/release.sh EXECUTABLE PACKAGE [UNITTEST_ARGUMENT...]
#
# Needs root, and exits with 77 without it.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
source Tests/Kubernetes/tools.sh

install_control_plane
needs buildah debootstrap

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

in_control_plane "$work/state" \
  python3 Tests/Kubernetes/release.py "$program" "$work/state" --verbose "${@:3}"
