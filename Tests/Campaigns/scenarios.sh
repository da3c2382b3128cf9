#!/usr/bin/env bash
# Runs one scenario for each kind of fault on real processes.
# The whole-node simulator runs them all.
#
#   Tests/Campaigns/scenarios.sh [EXECUTABLE [SCENARIO...]]
source "$(dirname "${BASH_SOURCE[0]}")/campaign.sh"

for name in leader-crash paused-leader wiped-node split-2-3 broken-link late-joiner lying-node; do
  attempt "$name" "$program" drill "Simulations/Scenarios/$name.txt"
done
finish
