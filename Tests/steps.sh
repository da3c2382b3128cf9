# What the scripts share that try a built program; they source it. It goes to the root of the
# repository, takes the EXECUTABLE from the first argument, makes a directory for what is written,
# and in the end removes that and stops the nodes of the cluster in it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# Bytecode is cached outside the sources: compiling the agent frameworks takes many seconds.
unset PYTHONDONTWRITEBYTECODE
export PYTHONPYCACHEPREFIX="$PWD/.build/pycache" PYTHONPATH="$PWD/Tests/Clients:$PWD/Tests/Interop"

program="$(realpath "${1:-.build/release/swarmoracle}")"
work="$(mktemp -d)"
cluster="$work/cluster"
passed_steps=0
running_step=

clean_up() {
  trap '' INT TERM
  if [ -n "$running_step" ]; then
    printf 'interrupted: %s\n' "$running_step" >&2
    cat "$work/output" >&2
  fi
  if [ -f "$cluster/cluster.json" ]; then
    timeout 60 "$program" cluster down --dir "$cluster" >"$work/down.log" 2>&1 ||
      cat "$work/down.log" >&2
  fi
  rm -rf "$work"
}
trap clean_up EXIT

# Runs a step, for ten minutes at most; shows what it wrote only when it fails.
step() {
  local name="$1" start="$SECONDS" status=0
  shift
  running_step="$name"
  timeout 600 "$@" >"$work/output" 2>&1 || status=$?
  running_step=
  if [ "$status" -ne 0 ]; then
    printf 'failed: %s (status %d)\n' "$name" "$status" >&2
    cat "$work/output" >&2
    return 1
  fi
  passed_steps=$((passed_steps + 1))
  printf 'passed: %s (%d s)\n' "$name" "$((SECONDS - start))"
}

# Installs the tools that all scripts share, and the named Debian packages.
# It is no step, whose timeout could interrupt dpkg.
needs() {
  configs/install-packages --for scripts "$@" >"$work/output" 2>&1 && return
  cat "$work/output" >&2
  return 1
}

# Whether only the smoke test is wanted, as in .ci/run.
is_smoke() { [ "${SMOKE:-}" = 1 ]; }

# Checks that the program fails, and says these words.
refuses() {
  local words="$1"
  shift
  if "$program" "$@" >"$work/output" 2>&1 || ! grep -qF -e "$words" "$work/output"; then
    printf 'failed: %s does not fail with "%s"\n' "$*" "$words" >&2
    cat "$work/output" >&2
    return 1
  fi
  printf 'passed: %s says "%s"\n' "$*" "$words"
}
