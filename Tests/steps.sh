# What the scripts share that try a built program; they source it. It goes to the root of the
# repository, takes the EXECUTABLE from the first argument, makes a directory for what is written,
# and in the end removes that and stops the nodes of the cluster in it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONPATH="$PWD/Tests/Clients:$PWD/Tests/Interop"

program="$(realpath "${1:-.build/release/swarmoracle}")"
work="$(mktemp -d)"
cluster="$work/cluster"

clean_up() {
  if [ -f "$cluster/cluster.json" ]; then
    timeout 60 "$program" cluster down --dir "$cluster" >"$work/down.log" 2>&1 ||
      cat "$work/down.log" >&2
  fi
  rm -rf "$work"
}
trap clean_up EXIT

# Runs a step, for ten minutes at most; shows what it wrote only when it fails.
# An exit status equal to $skip_status is reported, and is no failure.
step() {
  local name="$1" start="$SECONDS" status=0
  shift
  timeout 600 "$@" >"$work/output" 2>&1 || status=$?
  if [ "$status" = "${skip_status:-}" ]; then
    printf 'skipped: %s: %s\n' "$name" "$(head -n 1 "$work/output")"
    return
  elif [ "$status" -ne 0 ]; then
    printf 'failed: %s (status %d)\n' "$name" "$status" >&2
    cat "$work/output" >&2
    return 1
  fi
  printf 'passed: %s (%d s)\n' "$name" "$((SECONDS - start))"
}

# Installs the tools that all scripts share, and the named Debian packages.
needs() { step "Debian packages${1:+: $*}" configs/install-packages --for scripts "$@"; }

# Whether only the smoke test is wanted, as in .ci/run.
is_smoke() { [ "${SMOKE:-}" = 1 ]; }
