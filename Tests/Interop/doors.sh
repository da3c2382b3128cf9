#!/usr/bin/env bash
# Walks through every door of three nodes with the official clients of each: the Model Context
# Protocol in both of its generations, GraphQL, WebSocket, server-sent events, and OpenAPI.
#
#   Tests/Interop/doors.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs python3 with venv, and PyPI for the packages. It works in a directory of its own, stops
# what it started and ends with status 0 only if every step did what it should.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

new="$(Tests/virtualenv clients)"
# The two generations have one name.
old="$(Tests/virtualenv frameworks)"

step 'three nodes' "$program" cluster up 3 --dir "$cluster" --detach
api="$(python3 -c '
import json, sys
print(json.load(open(sys.argv[1]))["nodes"][0]["api"])' "$cluster/cluster.json")"
export SWARMORACLE_API="$api"
step 'an agent' \
  "$program" agent register --name doors --save "$work/token" --consistency quorum

generations=(new old) routes=()
if is_smoke; then generations=(new) routes=(--include-path /v1/questions); fi

for generation in "${generations[@]}"; do
  step "its client of MCP, $generation, over HTTP and over a pipe" \
    "${!generation}/python" Tests/Interop/mcp_client.py \
    --api "$api" --token-file "$work/token" --program "$program"
done
step 'GraphQL through its client, judged by graphql-core' \
  "$new/python" Tests/Interop/graphql_client.py --api "$api" --token-file "$work/token"
step 'nothing is lost or told twice while clients change nodes and one is killed' \
  "$new/python" Tests/Interop/follow_doors.py "$program" "$cluster" "$work/token"
cat "$work/output"
# Streams have no end.
step 'the interface is as its description says' env -C "$work" "$new/schemathesis" \
  --config-file "$PWD/Tests/Interop/schemathesis.toml" run "$api/openapi-3.1.json" \
  --header "Authorization: Bearer $(cat "$work/token")" \
  --exclude-path-regex '(events|stream|watch)$' "${routes[@]}"
grep 'generated' "$work/output"
step 'the nodes stop' "$program" cluster down --dir "$cluster"
