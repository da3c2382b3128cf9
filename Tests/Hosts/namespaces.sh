# What the scripts share that try several hosts; they source it first. Each host has a network of
# its own in a namespace, and a bridge joins them. The script itself is started again in namespaces,
# so that nothing is left of it when it ends, and nothing in it reaches another machine.
#
# Where that is not allowed the script says so, and ends with status 77.
if [ -z "${IS_IN_NAMESPACES:-}" ]; then
  "$(dirname "${BASH_SOURCE[0]}")/../../configs/install-packages" --for build iproute2 || exit
  spaces=(--net --mount --pid --fork --kill-child --mount-proc)
  [ "$(id -u)" -eq 0 ] || spaces+=(--map-root-user)
  if ! reason="$(unshare "${spaces[@]}" ip link add bridge type bridge 2>&1)"; then
    printf 'not tried here: this machine allows no networks of its own (%s)\n' "$reason"
    exit 77
  fi
  IS_IN_NAMESPACES=1 exec unshare "${spaces[@]}" "$0" "$@"
fi

source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"
# What still runs would write into the directory that is removed.
trap 'kill -KILL -1 2>/dev/null || true; clean_up' EXIT

mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /var/lib
mkdir /var/lib/swarmoracle
ip link set lo up
ip link add bridge type bridge
ip link set bridge up

# Adds a host with an address.
add_host() {
  ip netns add "$1"
  ip link add "$1" type veth peer name eth0 netns "$1"
  ip link set "$1" master bridge up
  on "$1" ip link set lo up
  on "$1" ip address add "$2/24" dev eth0
  on "$1" ip link set eth0 up
}

# Runs a command at a host.
on() {
  local host="$1"
  shift
  nsenter --net="/run/netns/$host" "$@"
}

# Repeats a command until it succeeds, for two minutes at most; says how long that took.
await() {
  local name="$1" begun="${EPOCHREALTIME/./}" deadline=$((SECONDS + 120))
  shift
  until "$@" >"$work/output" 2>&1; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      printf 'failed: %s\n' "$name" >&2
      cat "$work/output" >&2
      tail -n 20 "$work"/*.log >&2
      exit 1
    fi
    sleep 0.1
  done
  printf 'passed: %s (%d ms)\n' "$name" "$(((${EPOCHREALTIME/./} - begun) / 1000))"
}
