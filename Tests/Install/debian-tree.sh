# shellcheck shell=bash
# A minimal Debian 13 tree, for scripts that have sourced steps.sh. It requires root.

# Creates the tree $1 with Python and nothing else, from this host's mirror.
create_tree() {
  local mirror
  needs debootstrap debian-archive-keyring
  mirror="$(apt-get indextargets --format "\$(REPO_URI)" 'Origin: Debian' 'Label: Debian' | sed 1q)"
  mkdir -p .build/debootstrap
  # The namespace keeps the mounts of an interrupted run away from the host.
  step 'Debian 13' unshare --mount debootstrap --variant=minbase --include=python3-venv \
    --cache-dir="$PWD/.build/debootstrap" trixie "$1" ${mirror:+"$mirror"}
  cp /etc/hosts "$1/etc"
}

# "${in_tree[@]}" TREE USER COMMAND... runs a command in a tree, with an empty environment. Its
# processes and mounts end with it. The directories in $SHARED are mounted read-only.
# shellcheck disable=SC2016,SC2034
in_tree=(unshare --mount --pid --fork --kill-child bash -euc '
  mount --bind "$0" "$0"
  mount -t proc proc "$0/proc"
  mount --rbind /dev "$0/dev"
  for directory in ${SHARED:-}; do mount --mkdir --bind -o ro "$directory" "$0$directory"; done
  chroot --userspec="$1" "$0" env -i --chdir=/tmp HOME=/tmp PATH=/usr/bin:/usr/sbin "${@:2}" &
  wait "$!"')

if ! unshare --mount --pid --fork true 2>/dev/null; then
  echo 'skipped: a Debian 13 tree requires root and namespaces'
  exit 0
fi
