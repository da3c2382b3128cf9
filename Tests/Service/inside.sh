#!/usr/bin/env bash
# Founds a cluster of three services, lets them be killed, hang, stop and be upgraded, and looks at
# what systemd says of them. systemd.sh runs it in a system of its own.
set -euo pipefail
shopt -s inherit_errexit
export PYTHONDONTWRITEBYTECODE=1

# Says what was tried, and what came of it.
passed() { printf 'passed: %s\n' "$*"; }
failed() {
  printf 'failed: %s\n' "$*"
  systemctl status --no-pager --lines=30 'swarmoracle@*' || true
  exit 1
}
trap 'failed "line $LINENO"' ERR

# A property of a node's service.
property() { systemctl show --value --property="$2" "swarmoracle@n$1"; }

# Waits until a node was started again by systemd, and serves.
await_restart() {
  for _ in $(seq 600); do
    if [ "$(property "$1" NRestarts)" -gt "$2" ]; then
      [ "$(property "$1" ActiveState)" != active ] || return 0
    fi
    sleep 0.1
  done
  failed "node $1 did not come back"
}

directory=/var/lib/swarmoracle
as_node() { runuser -u swarmoracle -- swarmoracle "$@"; }

systemd-analyze verify swarmoracle@n1.service
passed "the unit, $(systemd-analyze security --no-pager swarmoracle@n1 | tail -1 | tr -s ' ')"

/repository/Tests/Service/features.sh

swarmoracle cluster plan 127.0.0.1 --dir /root/plan >/dev/null
mv /root/plan/node-1 "$directory/n1"
chown -R swarmoracle: "$directory/n1"

# Creates the directory of a voter that joins the first node with a token.
create_voter() {
  local peers="127.0.0.1:400$1" api="127.0.0.1:800$1" settings="$directory/n$1.json"
  cat >"$settings" <<JSON
{"name": "n$1", "transport": {"listen": ["$peers"], "advertise": "$peers"},
 "api": {"listen": "$api", "advertise": "$api"}}
JSON
  as_node node ticket --role voter --api 127.0.0.1:8001 \
    --token-file "$directory/n1/operator.token" |
    as_node node join - --dir "$directory/n$1" --settings "$settings" --no-start >/dev/null
}

for number in 1 2 3; do
  [ "$number" -eq 1 ] || create_voter "$number"
  systemctl start "swarmoracle@n$number"
  # Started is a node that serves: nobody has to wait for it.
  as_node node health --dir "$directory/n$number" >/dev/null || failed "node $number is not ready"
done
passed "three nodes are ready when systemctl returns; the first $(property 1 StatusText)"

process="$(property 1 MainPID)"
systemctl reload swarmoracle@n1
as_node node health --dir "$directory/n1" >/dev/null || failed 'a reload has stopped the node'
[ "$(property 1 MainPID)" = "$process" ] || failed 'a reload has restarted the node'
passed 'a node serves on after a reload'

systemctl kill --signal=KILL swarmoracle@n2
await_restart 2 0
passed 'a node that was killed comes back'

mkdir -p /run/systemd/system/swarmoracle@n3.service.d
printf '[Service]\nWatchdogSec=2\nTimeoutAbortSec=1\n' \
  >/run/systemd/system/swarmoracle@n3.service.d/impatient.conf
systemctl daemon-reload
systemctl restart swarmoracle@n3
restarts="$(property 3 NRestarts)"
kill -STOP "$(property 3 MainPID)"
await_restart 3 "$restarts"
passed 'a node that hangs is ended and comes back'

systemctl stop swarmoracle@n3
[ "$(property 3 Result) $(property 3 ExecMainStatus)" = 'success 0' ] || failed 'a bad end'
systemctl start swarmoracle@n3
passed 'a node stops in good order'

/repository/Tests/Load/handover.py --services
passed 'an upgrade behind HAProxy'

cd /root
swarmoracle member add 127.0.0.1 --name n4 --to - --api 127.0.0.1:8001 \
  --key-file plan/operator.key --token-file "$directory/n1/operator.token" |
  swarmoracle node join - --timeout 2m --master-key "$directory/master-keys/n4.key"
[ "$(property 4 UnitFileState) $(property 4 ActiveState)" = 'enabled active' ] ||
  failed 'node join left no service'
passed 'node join installs an encrypted node as a service'
