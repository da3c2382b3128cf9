#!/usr/bin/env bash
# Calls the MCP tools through the adapters of LangChain, OpenAI Agents, AutoGen and Pydantic AI,
# with their default timeouts, and asks a panel through their OpenAI clients. No model is needed.
#
#   Tests/Interop/frameworks.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs python3 with venv, and PyPI for packages.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

step 'a virtual environment' python3 -m venv "$work/venv"
# The adapters of LangChain and AutoGen do not work with mcp 2.
step 'Python packages' "$work/venv/bin/pip" install --quiet --disable-pip-version-check \
  --no-compile 'mcp>=1.30,<2' 'langchain-mcp-adapters>=0.3,<0.4' 'openai-agents>=0.28,<0.29' \
  'autogen-ext[mcp,openai]>=0.7.5,<0.8' 'autogen-agentchat>=0.7.5,<0.8' \
  'pydantic-ai-slim[mcp,openai]>=2.82,<3' 'langchain-openai>=1.8,<2' 'openai>=3.76,<4'

step 'a node' "$program" cluster up 1 --dir "$cluster" --detach
api="$(python3 -c '
import json, sys
print(json.load(open(sys.argv[1]))["nodes"][0]["api"])' "$cluster/cluster.json")"
step 'the tools through each adapter' "$work/venv/bin/python" Tests/Interop/frameworks.py "$api"
cat "$work/output"

step 'a panel through each client' "$work/venv/bin/python" Tests/Interop/panel_clients.py \
  "$program" "$work/panel"
cat "$work/output"
