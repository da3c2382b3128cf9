#!/usr/bin/env bash
# Lets agents remember on real nodes: what is recalled while a holder is lost, what erasing leaves,
# the examples of the documentation, and how many agents a cluster serves.
#
#   Tests/Interop/memory.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs python3 with venv, and PyPI for the packages of the client. It works in a directory of its
# own, stops what it started and ends with status 0 only if every step did what it should.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

python="$(Tests/virtualenv sdk)/python"

step 'five nodes' "$program" cluster up 5 --dir "$cluster" --detach
step 'one node that holds everything' "$program" cluster up 1 --dir "$work/alone" --detach
step 'memories outlive a holder, and nothing outlives their erasure' \
  "$python" Tests/Interop/memory_nodes.py "$program" "$cluster" "$work/alone"
cat "$work/output"
step 'that node stops' "$program" cluster down --dir "$work/alone"

mapfile -t nodes < <(python3 -c '
import json, sys
for node in json.load(open(sys.argv[1]))["nodes"]: print(node["api"])' "$cluster/cluster.json")
export SWARMORACLE_API="${nodes[0]}"
step 'an agent' "$program" agent register --name memory --save "$work/token" --consistency quorum
SWARMORACLE_TOKEN="$(cat "$work/token")"
export SWARMORACLE_TOKEN
step 'an agent is told something' "$python" docs/examples/memory_agent.py "${nodes[0]}" \
  <<<'The cat is called Turing.'
step 'its next session, at another node, knows it' bash -c '
  "$0" docs/examples/memory_agent.py "$1" <<<"What is the name of the cat?" |
    grep --color=never Turing' "$python" "${nodes[1]}"
step 'memories are taken along' bash -c '
  "$0" memory export --token-file "$1" >"$1.jsonl" && grep -q Turing "$1.jsonl" &&
    "$0" memory import "$1.jsonl" --space common --token-file "$1" &&
    "$0" memory recall "cat" --space common --token-file "$1" | grep Turing' \
  "$program" "$work/token"
step 'swarms of agents' "$python" docs/examples/agent_scenarios.py "${nodes[@]}"
cat "$work/output"
step 'many agents at once' "$python" Tests/Load/agents.py "${nodes[@]}" --agents 10,50 --seconds 1
cat "$work/output"
step 'the nodes stop' "$program" cluster down --dir "$cluster"
