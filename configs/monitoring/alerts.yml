# Prometheus alerting rules. docs/reference/troubles.md lists every health condition with its remedy,
# and swarmoracle doctor diagnoses a single node.
groups:
  - name: swarmoracle
    rules:
      - alert: SwarmOracleNodeDown
        expr: up{job="swarmoracle"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is down'
          description: Start the node, or check the end of its log.

      - alert: SwarmOracleNotServing
        expr: >-
          swarmoracle_trouble{state=~"stopping|disk-full|no-quorum|no-leader|key-in-use"} == 1 or
          swarmoracle_trouble{state=~"finality-.+|ledger-differs|validators-missing|lane-forked"} == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} reports the health condition {{ $labels.state }}'
          description: See docs/reference/troubles.md.

      - alert: SwarmOracleTrouble
        expr: >-
          swarmoracle_trouble{state!~"stopping|disk-full|no-quorum|no-leader|key-in-use|backup-late",
          state!~"finality-.+|ledger-differs|validators-missing|lane-forked"} == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has reported {{ $labels.state }} for ten minutes'
          description: See docs/reference/troubles.md.

      - alert: SwarmOracleBackupLate
        expr: swarmoracle_trouble{state="backup-late"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has not backed up recent writes'
          description: Its health conditions give the cause; see docs/recovery.md.

      - alert: SwarmOracleSwarmAtRisk
        expr: max by (job, swarm, problem) (swarmoracle_protection_problem) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'The swarm {{ $labels.swarm }} has the problem {{ $labels.problem }}'
          description: swarmoracle cluster status gives the cause and the remedy.

      - alert: SwarmOracleToleranceLow
        expr: >-
          max by (job, swarm, level) (swarmoracle_protection_failures_tolerated{level!="local"})
          < max by (job, swarm, level) (swarmoracle_protection_failures_intended)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The swarm {{ $labels.swarm }} tolerates fewer failures than intended at {{ $labels.level }}'
          description: Start or replace its hosts, or add validators.

      - alert: SwarmOracleErrors
        expr: >-
          sum by (instance)
          (rate(swarmoracle_http_requests_total{status="5xx",route!~"getHealth|getReady"}[5m]))
          / sum by (instance)
          (rate(swarmoracle_http_requests_total{route!~"getHealth|getReady"}[5m])) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} fails {{ $value | humanizePercentage }} of its requests'

      # The excluded routes are long polls, or wait for models.
      - alert: SwarmOracleSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le)
          (rate(swarmoracle_http_request_duration_seconds_bucket{
          route!~"acquireLock|claimMessages|consult|getConsultation|listLedgerChanges|listTasks",
          route!~"createChatCompletion|createResponse"}[5m]))) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has a p99 latency of {{ $value | humanizeDuration }}'

      - alert: SwarmOracleFinalitySlow
        expr: >-
          histogram_quantile(0.9,
          sum by (le) (rate(swarmoracle_finality_delay_seconds_bucket[5m]))) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'p90 finality latency is {{ $value | humanizeDuration }}'

      - alert: SwarmOracleWritesUnknown
        expr: >-
          sum by (instance) (increase(swarmoracle_writes_total{outcome=~"undecided|failed"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has writes that failed or timed out'
          description: A quorum is unreachable, or the disk is failing or too slow.

      - alert: SwarmOracleLies
        expr: >-
          increase(swarmoracle_lanes_forked_total[1h])
          + increase(swarmoracle_bundles_invalid_total[1h])
          + increase(swarmoracle_finality_evidence_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has evidence of a Byzantine node'
          description: Its log identifies the node.

      - alert: SwarmOracleRestarts
        expr: resets(process_cpu_seconds_total{job="swarmoracle"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is restarting repeatedly'
          description: Check the end of its log for the cause.

      - alert: SwarmOracleFull
        expr: >-
          increase(swarmoracle_sockets_refused_total[5m])
          + increase(swarmoracle_watches_refused_total[5m])
          + increase(swarmoracle_event_followers_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is rejecting clients at a connection limit'
          description: Spread clients over more nodes, or raise limits.apiSockets.

      # A busy exporter is always a few blocks behind, so a small lag counts only without progress.
      - alert: SwarmOracleExportLag
        expr: >-
          min by (job) (swarmoracle_export_lag_blocks) > 1000 or
          min by (job) (swarmoracle_export_lag_blocks) > 0
          and sum by (job) (increase(swarmoracle_export_rows_total[5m])) == 0
          and sum by (job) (increase(swarmoracle_export_failures_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The sink of {{ $labels.job }} is {{ $value }} blocks behind'
          description: The exporter's log gives the cause.
