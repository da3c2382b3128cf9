#!/usr/bin/env bash
# Runs remote drills against a secure cluster of four hosts, kills one drill during its partition,
# and then breaks a link in the hosts' routing tables.
#
#   Tests/Hosts/drill.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs iproute2. Exits with 77 where network namespaces are not allowed.
# shellcheck source=Tests/Hosts/namespaces.sh
source "$(dirname "${BASH_SOURCE[0]}")/namespaces.sh"

plan="$work/plan"
export SSL_CERT_FILE="$plan/ca.crt"
operator=(--token-file "$plan/operator.token")
remote=(--api https://192.0.2.1:8001 "${operator[@]}")

opt_in() { sed -i '1a "remoteFaults": true,' "$plan/node-$1/node.json"; }

start() {
  nsenter --net="/run/netns/node-$1" "$program" node start --dir "$plan/node-$1" \
    >>"$work/node-$1.log" 2>&1 &
  disown
}

# Checks that every host serves a final write and a Raft command.
all_serve() {
  local host
  for host in 1 2 3 4; do
    local at=(--api "https://192.0.2.$host:8001" "${operator[@]}")
    rm -f "$work/agent.token"
    "$program" agent register --name "agent $RANDOM" --save "$work/agent.token" \
      --consistency final "${at[@]}" || return
    "$program" kv put probe "$host" "${at[@]}" || return
  done
}

status() { "$program" cluster status --dir "$plan"; }
reports() { grep -E "$1" <<<"$(status || true)"; }
is_healthy() { status && ! reports 'node-.: [a-z-]+: '; }
has_no_scratch_swarm() { ! grep 'drill-.*active' <<<"$("$program" swarm list "${remote[@]}")"; }

# Adds or deletes routes that drop all packets between hosts 1 and 2.
blackhole() {
  on node-1 ip route "$1" blackhole 192.0.2.2
  on node-2 ip route "$1" blackhole 192.0.2.1
}

cat >"$work/split.txt" <<'SCENARIO'
nodes 4
duration 10s
clients 4 rate 20/s quorum 40% final 20% patient
commands 2 rate 10/s keys 3
questions every 1s deadline 2s
at 2s partition 1,2/3,4
at 6s heal
expect converged within 30s
SCENARIO
printf 'nodes 4\nduration 10m\nat 1s partition 1,2/3,4\n' >"$work/long.txt"

for host in 1 2 3 4; do add_host "node-$host" "192.0.2.$host"; done
ip address add 192.0.2.254/24 dev bridge
"$program" cluster plan --dir "$plan" 192.0.2.{1,2,3,4} >/dev/null
for host in 1 2 3; do opt_in "$host"; done
for host in 1 2 3 4; do start "$host"; done
last=$!
await 'the cluster starts' all_serve

# A CA file replaces the system's CAs. The mount is private to this script.
"$program" cluster plan --dir "$work/other" 192.0.2.1 >/dev/null
mount -t tmpfs tmpfs /etc/ssl/certs
cp "$plan/ca.crt" /etc/ssl/certs/cluster.pem
refuses 'verification failed' agent list "${remote[@]}" --ca-file "$work/other/ca.crt"
umount /etc/ssl/certs

refuses remoteFaults drill "$work/split.txt" "${remote[@]}"
kill "$last"
await 'the fourth node stops' test ! -e "/proc/$last"
opt_in 4
start 4
await 'every node has opted in' is_healthy
refuses operator drill "$work/split.txt" --api https://192.0.2.1:8001 \
  --token-file "$work/agent.token"

"$program" drill "$work/split.txt" "${remote[@]}" --json "$work/report.json"
step 'both sides served local writes, and neither quorum writes' python3 -c '
import json, sys
rows = [row for row in json.load(open(sys.argv[1]))["availability"] if row["side"]]
served = {(*row["side"], row["tier"]) for row in rows if 2 * row["acknowledged"] > row["attempted"]}
assert {(1, 2, "local"), (3, 4, "local")} <= served, rows
assert not {(1, 2, "quorum"), (3, 4, "quorum")} & served, rows' "$work/report.json"
await 'the scratch swarm is gone' has_no_scratch_swarm

"$program" drill "$work/long.txt" "${remote[@]}" >"$work/drill.log" 2>&1 &
drill=$!
await 'the second drill partitions the cluster' reports no-quorum
cat "$work/output"
kill -KILL "$drill"
await 'the cluster heals after the drill is killed' is_healthy
await 'every host serves writes' all_serve

blackhole add
await 'the broken link is named' reports 'node-1: link-broken.*node-2'
cat "$work/output"
await 'every host serves writes over the relay' all_serve
blackhole delete
await 'the condition ends with the fault' is_healthy
