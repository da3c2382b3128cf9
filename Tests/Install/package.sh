#!/usr/bin/env bash
# Installs the Debian package on this machine, tries it where there is neither Swift nor the
# repository, and removes it: only data may be left, which then goes as well, like everything else
# that came with the package.
#
#   Tests/Install/package.sh PACKAGE
#
# Needs root or sudo, and Debian's packages in reach of apt. It refuses a machine that has the
# program or its data already.
[ "$(id -u)" -eq 0 ] || exec sudo -- env "SMOKE=${SMOKE:-}" "$0" "$@"
package="$(realpath "${1:?usage: package.sh PACKAGE}")"
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh" /usr/bin/swarmoracle

data=/var/lib/swarmoracle
unset LD_LIBRARY_PATH SWARMORACLE_API SWARMORACLE_TOKEN
export PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive

if [ -e "$program" ] || [ -e "$data" ] || getent passwd swarmoracle >/dev/null; then
  printf '%s, %s or the user swarmoracle exists: this is no machine to try it on\n' \
    "$program" "$data" >&2
  exit 1
fi

configs/install-packages --for build man-db
# The lock of install-packages: no other script may change the installed packages meanwhile.
exec 9<configs/debian-packages.txt
flock 9

# Files of the system that are called like the program, logs and caches apart. Others may go while
# they are looked at.
traces() {
  find /etc /lib /opt /run /srv /usr /var -xdev \
    \( -path /var/log -o -path /var/cache -o -path /var/lib/apt \) -prune -o \
    -name '*swarmoracle*' -print 2>/dev/null || true
}
traces_before="$(traces)"
# What apt adds beside the package: what it only updates has its old version in brackets.
added="$(apt-get install --simulate "$package" | sed -n 's/^Inst \([^ ]*\) (.*/\1/p')"

leave_as_found() {
  clean_up
  # What was not installed cannot be removed.
  # shellcheck disable=SC2086
  apt-get purge -q -y $added >/dev/null 2>&1 || true
  rm -rf "$data"
  if getent passwd swarmoracle >/dev/null; then userdel swarmoracle; fi
}
trap leave_as_found EXIT

step 'installed' apt-get install -q -y "$package"
step 'depends on the certificates of public CAs' \
  bash -c 'dpkg-deb --field "$0" Depends | grep -w ca-certificates' "$package"
step 'has no library search path' \
  bash -c 'readelf -d "$0" | awk "/R(UN)?PATH/ { exit 1 } END { if (!NR) exit 1 }"' "$program"
step 'needs no library of Swift' bash -c '! ldd "$0" | grep -iE "swift|not found"' "$program"

# A directory like any other, which is not the repository.
mkdir "$work/here"
cd "$work/here"
step 'version' swarmoracle version
step 'manual page' bash -c '
  swarmoracle manual >manual.1
  complaints="$(man --warnings -l manual.1 2>&1 >/dev/null)"
  echo "$complaints"
  [ -z "$complaints" ] && cmp manual.1 <(zcat /usr/share/man/man1/swarmoracle.1.gz)'
step 'scenario by name' swarmoracle simulate leader-crash --seed 1
is_smoke || step 'drill by name' swarmoracle drill leader-crash
step 'four nodes start' swarmoracle cluster up 4 --dir "$cluster" --detach
step 'four nodes agree' swarmoracle cluster status --dir "$cluster"
step 'four nodes stop' swarmoracle cluster down --dir "$cluster"
rm -r "$cluster"
step 'demonstration' swarmoracle demo
step 'directory of a service' \
  runuser -u swarmoracle -- swarmoracle cluster plan 127.0.0.1 --dir "$data/package-test"

step 'removed' apt-get purge -q -y swarmoracle
step 'nothing is left but data' bash -c '
  left="$(grep -vxF "$0" <<<"$1")"
  echo "$left"
  [ "$left" = "$2" ] && [ -f "$2/package-test/node-1/node.json" ]' \
  "$traces_before" "$(traces)" "$data"
