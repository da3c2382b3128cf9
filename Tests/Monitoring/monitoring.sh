#!/usr/bin/env bash
# Tries what operators watch a cluster with: the alarms, the queries of the dashboard in a real
# Prometheus that collects from three nodes, `top` in a terminal, and the reports of `doctor`.
#
#   Tests/Monitoring/monitoring.sh [EXECUTABLE]      default: .build/release/swarmoracle
#
# Needs python3 and Debian's package prometheus. It works in a directory of its own, stops what it
# started and ends with status 0 only if every step did what it should.
source "$(dirname "${BASH_SOURCE[0]}")/../steps.sh"

needs prometheus
step 'the configuration of Prometheus' \
  promtool check config --syntax-only configs/monitoring/prometheus.yml
step 'the alarms go off when they should' promtool test rules Tests/Monitoring/alerts.test.yml
step 'three nodes' "$program" cluster up 3 --dir "$cluster" --detach
for part in queries doctor top; do
  step "$part" python3 Tests/Monitoring/try.py "$part" "$program" "$cluster" "$work"
done
