#!/usr/bin/env bash
# Tries a package as services of a real systemd: makes a Debian 12 of its own, installs the package
# there, boots it as a container and runs inside.sh in it.
#
#   Tests/Service/systemd.sh PACKAGE      such as .build/deb/swarmoracle_0.11.0_amd64.deb
#
# Needs root, a mirror of Debian, and mmdebstrap and systemd-container, which it installs. The host
# need not have booted with systemd. Ends with status 0 only if every step did what it should.
set -euo pipefail
package="$(realpath "${1:?usage: systemd.sh PACKAGE}")"
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

configs/install-packages --for build iproute2 mmdebstrap systemd-container
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
root="$work/root"

# Whatever the package needs comes with the system: inside there is no network but the loopback.
needed="$(dpkg-deb --field "$package" Pre-Depends Depends |
  sed 's/^[A-Za-z-]*: //; s/([^)]*)//g; s/|[^,]*//g; s/ //g' | paste -sd,)"
printf 'making a system\n'
if ! mmdebstrap --variant=minbase --include="systemd,systemd-sysv,python3,haproxy,$needed" \
  bookworm "$root" >"$work/log" 2>&1; then
  cat "$work/log" >&2
  exit 1
fi
cp "$package" "$root/package.deb"
chroot "$root" dpkg --install /package.deb >"$work/log" 2>&1 || {
  cat "$work/log" >&2
  exit 1
}
mkdir -p "$root/repository/Tests" "$root/repository/configs"
cp -r Tests/Load Tests/Service "$root/repository/Tests"
cp configs/haproxy.cfg "$root/repository/configs"
cat >"$root/etc/systemd/system/trial.service" <<'UNIT'
[Unit]
After=network.target
SuccessAction=exit
SuccessActionExitStatus=0
FailureAction=exit
FailureActionExitStatus=1
[Service]
Type=oneshot
ExecStart=/repository/Tests/Service/inside.sh
StandardOutput=file:/trial.log
StandardError=inherit
[Install]
WantedBy=multi-user.target
UNIT
systemctl --root="$root" --quiet enable trial.service
systemctl --root="$root" --quiet disable haproxy.service

printf 'booting it\n'
status=0
unshare --mount --net --propagation private bash -c '
  ip link set lo up
  mount -t tmpfs tmpfs /run
  mkdir -p /run/systemd/nspawn
  exec systemd-nspawn --quiet --register=no --keep-unit --directory "$0" --boot' "$root" \
  >"$work/log" 2>&1 </dev/null || status=$?
cat "$root/trial.log" || cat "$work/log" >&2
exit "$status"
