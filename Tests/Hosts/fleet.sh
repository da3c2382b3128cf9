#!/usr/bin/env bash
# Runs fleet.py on nine hosts that have DNS names.
#
#   Tests/Hosts/fleet.sh EXECUTABLE [UNITTEST_ARGUMENT...]
#
# Exits with 77 where the machine allows no network namespaces.
[ -n "${IS_IN_NAMESPACES:-}" ] ||
  "$(dirname "${BASH_SOURCE[0]}")/../../configs/install-packages" nftables openssl
source "$(dirname "${BASH_SOURCE[0]}")/namespaces.sh"

ip address add 192.0.2.100/24 dev bridge
echo '127.0.0.1 localhost' >"$work/hosts"
for number in {1..9}; do
  add_host "h$number" "192.0.2.$number"
  echo "192.0.2.$number h$number.nodes.example" >>"$work/hosts"
done
mount --bind "$work/hosts" /etc/hosts
python3 Tests/Hosts/fleet.py "$program" --verbose "${@:2}"
