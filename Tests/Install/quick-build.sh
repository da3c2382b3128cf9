#!/usr/bin/env bash
# Runs the README's first command in a clean copy, also on a busy host, and compares the CPU time of
# its build with that of the release build.
#
#   Tests/Install/quick-build.sh
# shellcheck source=Tests/steps.sh
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

percent_max=40
warning='unoptimized quick build.*swift build -c release'
busy_loops=()
trap 'kill "${busy_loops[@]}" 2>/dev/null || true; clean_up' EXIT

# Runs a command, and prints its CPU time in whole seconds.
cpu_seconds() {
  local TIMEFORMAT='%0U + %0S' sum
  sum="$({ time "$@" >"$work/output" 2>&1; } 2>&1)" || { cat "$work/output" >&2 && return 1; }
  echo "$((sum))"
}

# Checks that the last step's output says which build this is.
warns() {
  grep -q "$warning" "$work/output" && return
  printf 'failed: no warning in\n%s\n' "$(cat "$work/output")" >&2
  return 1
}

needs rsync
configs/install-packages --for demo
rsync --recursive --links --perms --exclude=/.build --exclude=/.git . "$work/source"
cd "$work/source"

# A replay starts no nodes, so this is the time of the build.
quick_seconds="$(cpu_seconds configs/demo --replay 1 --questions 20)"
program="$PWD/.build/quick/release/swarmoracle"
step 'the demo' configs/demo
warns

for _ in 1 2; do
  while :; do :; done &
  busy_loops+=("$!")
done
step 'the demo beside two busy loops' configs/demo
kill "${busy_loops[@]}"
busy_loops=()

step version "$program" version
warns
step bench "$program" bench gossip --nodes 3 --events 5 --rounds 1
warns
step 'a node' "$program" cluster up 1 --dir "$cluster" --detach
refuses 'unoptimized quick build' doctor "$cluster"
step 'it stops' "$program" cluster down --dir "$cluster"

release_seconds="$(cpu_seconds swift build -c release --product swarmoracle)"
step 'the release build has no warning' \
  sh -c '! .build/release/swarmoracle version | grep unoptimized'
printf 'CPU time: quick build %d s, release build %d s (%d %%, at most %d %%)\n' \
  "$quick_seconds" "$release_seconds" "$((100 * quick_seconds / release_seconds))" "$percent_max"
[ "$((100 * quick_seconds))" -le "$((percent_max * release_seconds))" ]
