#!/usr/bin/env bash
# Tries a cluster of four hosts: it is planned, brought to them and started as `cluster plan` says,
# agrees from the start, does without a host that loses its link, takes it back, and finds one again
# that returns with another address.
#
#   Tests/Hosts/hosts.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs iproute2. It ends with status 0 only if every step did what it should, and with 77 where the
# machine allows no networks of its own.
source "$(dirname "${BASH_SOURCE[0]}")/packaged.sh"

plan="$work/plan"
api=192.0.2.1:8001,192.0.2.2:8001,192.0.2.3:8001
export SSL_CERT_FILE="$plan/ca.crt"

start() { ssh "root@$2" "systemctl enable --now swarmoracle@$1"; }

# Ends a node, and waits until it has.
stop() {
  local process
  process="$(cat "$work/$1.pid")"
  kill "-$2" "$process"
  while [ -e "/proc/$process" ]; do sleep 0.05; done
}

register() {
  rm -f "$work/token"
  "$program" agent register --name "agent $RANDOM" --save "$work/token" --api "$api" \
    --token-file "$plan/operator.token" --consistency final
}

write() { "$program" agent ask "$1" --token-file "$work/token" --api "$2" --consistency final; }

# Whether a host says of itself what is wrong.
says() {
  grep "$1: $2" <<<"$(on "$1" "$program" cluster status --dir "$plan" || true)"
}

for i in 1 2 3 4; do add_host "node-$i" "192.0.2.$i"; done
ip address add 192.0.2.254/24 dev bridge

"$program" cluster plan --dir "$plan" 192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4 | tee "$work/next"
# For each host, one command copies its master key and one its directory.
grep ' ssh root@' "$work/next" >"$work/commands"
[ "$(wc -l <"$work/commands")" -eq 8 ]
bash -e "$work/commands"
await 'four hosts agree on what an agent writes right after their start' register
eval "$(grep -o 'rm -r .*' "$work/next")"
await 'all have the same' "$program" cluster status --dir "$plan"

ip link set node-4 down
await 'three agree while one has lost its link' write 'Does it go on with three?' "$api"
await 'the one says that it has no majority' says node-4 no-quorum
cat "$work/output"
ip link set node-4 up
await 'it has the same again' "$program" cluster status --dir "$plan"

stop node-4 TERM
on node-4 ip address flush dev eth0
on node-4 ip address add 192.0.2.44/24 dev eth0
sed -i 's/192\.0\.2\.4:/192.0.2.44:/g' "$work/node-4/node-4/node.json" "$plan/cluster.json"
"$program" cluster credentials 192.0.2.44 --dir "$plan" --to "$work/renewed"
cp "$work"/renewed/api.{crt,key} "$work/node-4/node-4"
start node-4 192.0.2.44
stop node-1 KILL
await 'one that returned at another address is one of three that agree' \
  write 'Is everybody found again?' https://192.0.2.44:8001
start node-1 192.0.2.1
await 'in the end all have the same' "$program" cluster status --dir "$plan"
cat "$work/output"
