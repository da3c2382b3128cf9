#!/usr/bin/env bash
# Calls the MCP tools through the adapters of LangChain, OpenAI Agents, AutoGen and Pydantic AI,
# with their default timeouts, and asks a panel through their OpenAI clients. No model is needed.
#
#   Tests/Interop/frameworks.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs python3 with venv, and PyPI for packages.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

python="$(Tests/virtualenv frameworks)/python"

step 'a panel through each client' "$python" Tests/Interop/panel_clients.py \
  "$program" "$work/panel"
cat "$work/output"
if is_smoke; then exit; fi

step 'a node' "$program" cluster up 1 --dir "$cluster" --detach
step 'the swarm' "$python" -m tested_swarm "$program" "$cluster"
api="$(python3 -c '
import json, sys
print(json.load(open(sys.argv[1]))["nodes"][0]["api"])' "$cluster/cluster.json")"
step 'the tools through each adapter' "$python" Tests/Interop/frameworks.py "$api"
cat "$work/output"
