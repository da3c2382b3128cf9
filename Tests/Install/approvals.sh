#!/usr/bin/env bash
# Runs the gate of docs/approvals.md on four nodes, with faulty jurors, crashes and a review in
# Chromium.
#
#   Tests/Install/approvals.sh [EXECUTABLE]
#
# Without an executable, the server and the SDK are the wheels of configs/build-release.
executable="${1:-}"
# shellcheck source=Tests/steps.sh
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh" "${executable:-.}"
unset SWARMORACLE_API SWARMORACLE_TOKEN

cluster="$work/swarm"
needs chromium
tools="$(Tests/virtualenv sdk)"
if [ -n "$executable" ]; then
  ln -s "$program" "$work/swarmoracle"
  path="$work:$tools"
else
  [ -d .build/dist ] || configs/build-release
  python3 -m venv --without-pip "$work/v"
  step 'the wheels' "$tools/uv" pip install --system-certs --cache-dir .build/uv \
    --python "$work/v" .build/dist/*.whl
  program="$work/v/bin/swarmoracle"
  path="$work/v/bin"
fi
PYTHONPATH+=":$PWD/Tests/WebUI"
step 'the approval gate' "$(Tests/virtualenv clients)/python" Tests/Install/approvals.py \
  "$program" "$work" "$path"
cat "$work/output"
