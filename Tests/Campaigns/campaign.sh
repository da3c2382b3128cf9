# shellcheck shell=bash
# Helpers for scripts that run many independent commands, and so go on after a failure. The
# arguments after EXECUTABLE select commands by name. A script ends with `finish`.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

selection=" ${*:2} "
failures=()

is_selected() { [ -z "${selection// /}" ] || [[ "$selection" == *" $1 "* ]]; }

# attempt 'NAME [DETAIL]' COMMAND...
attempt() {
  is_selected "${1%% *}" || return 0
  step "$@" || failures+=("$1")
}

# Lists the subcommands of a command, so that a new one is run without an edit to a script.
subcommands() { "$program" help | sed -nE "s/^  $1 ([a-z][a-z-]*) .*/\1/p" | grep .; }

finish() {
  [ "$passed_steps" -gt 0 ] || failures+=("no step has passed")
  [ "${#failures[@]}" -gt 0 ] || exit 0
  printf 'failed: %s\n' "${failures[@]}" >&2
  exit 1
}
