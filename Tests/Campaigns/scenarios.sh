#!/usr/bin/env bash
# Runs every shipped scenario as a drill, if its faults can be injected into real processes.
#
#   Tests/Campaigns/scenarios.sh [EXECUTABLE [SCENARIO...]]
source "$(dirname "${BASH_SOURCE[0]}")/campaign.sh"

for file in Simulations/Scenarios/*.txt; do
  name="$(basename "$file" .txt)"
  # It waits for ten minutes, which it does beside other stages.
  [ "$name" != long-partition ] || continue
  skip_reason='not supported on real processes' attempt "$name" "$program" drill "$file"
done
finish
