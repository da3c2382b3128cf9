#!/usr/bin/env bash
# Runs disaster.py on eight hosts. It waits five minutes for a backup on the default schedule.
#
#   Tests/Hosts/disaster.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Exits with 77 where the machine allows no network namespaces.
if [ -z "${IS_IN_NAMESPACES:-}" ]; then
  "$(dirname "${BASH_SOURCE[0]}")/../../configs/install-packages" rsync || exit
  SDK_BIN="$("$(dirname "${BASH_SOURCE[0]}")/../virtualenv" clients)" || exit
  export SDK_BIN
fi
# shellcheck source=Tests/Hosts/packaged.sh
source "$(dirname "${BASH_SOURCE[0]}")/packaged.sh"

ip address add 192.0.2.254/24 dev bridge
for number in {1..8}; do add_host "node-$number" "192.0.2.$number"; done
ln -s "$program" "$work/bin/swarmoracle"
"$SDK_BIN/python" Tests/Hosts/disaster.py --verbose
