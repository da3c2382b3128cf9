#!/usr/bin/env bash
# Runs the tutorial, and the examples of the README and the manual.
#
#   Tests/Docs/examples.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs curl, jq, python3 with venv, and PyPI for the dependencies of the SDK.
# shellcheck source=Tests/steps.sh
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

cluster="$work/swarm"
needs --for tutorial
python="$(Tests/virtualenv sdk)/python"
step 'the examples' "$python" Tests/Docs/examples.py "$program" "$work"
