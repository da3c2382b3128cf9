#!/usr/bin/env bash
# Runs growth.py on six hosts that have DNS names.
#
#   Tests/Hosts/growth.sh EXECUTABLE [UNITTEST_ARGUMENT...]
#
# Exits with 77 where the machine allows no network namespaces.
source "$(dirname "${BASH_SOURCE[0]}")/namespaces.sh"

ip address add 192.0.2.100/24 dev bridge
for number in 1 2 3 4 5 6; do add_host "h$number" "192.0.2.$number"; done
touch "$work/hosts"
mount --bind "$work/hosts" /etc/hosts
python3 Tests/Hosts/growth.py "$program" --verbose "${@:2}"
