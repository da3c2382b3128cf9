# promtool test rules Tests/Monitoring/alerts.test.yml
rule_files:
  - ../../configs/monitoring/alerts.yml
evaluation_interval: 15s
tests:
  - name: a healthy cluster fires no alerts
    interval: 15s
    input_series:
      - {series: 'up{job="swarmoracle",instance="a"}', values: '1x80'}
      - {series: 'swarmoracle_trouble{instance="a",state="disk-full"}', values: '0x80'}
      - {series: 'swarmoracle_trouble{instance="a",state="behind"}', values: '0x20 1x8 0x52'}
      - {series: 'swarmoracle_http_requests_total{instance="a",route="postQuestion",status="2xx"}', values: '0+100x80'}
      - {series: 'swarmoracle_http_requests_total{instance="a",route="getReady",status="5xx"}', values: '0+100x80'}
      - {series: 'swarmoracle_http_request_duration_seconds_bucket{instance="a",route="postQuestion",le="0.1"}', values: '0+100x80'}
      - {series: 'swarmoracle_http_request_duration_seconds_bucket{instance="a",route="postQuestion",le="+Inf"}', values: '0+100x80'}
      - {series: 'process_cpu_seconds_total{job="swarmoracle",instance="a"}', values: '0+1x40 0+1x40'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 20m, exp_samples: [{labels: '{}', value: 0}]}

  - name: a node that is down, and one whose disk is full
    interval: 15s
    input_series:
      - {series: 'up{job="swarmoracle",instance="a"}', values: '1x4 0x20'}
      - {series: 'swarmoracle_trouble{instance="b",state="disk-full"}', values: '0x4 1x20'}
      - {series: 'swarmoracle_trouble{instance="b",state="disk-low"}', values: '1x80'}
      - {series: 'swarmoracle_trouble{instance="c",state="backup-late"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 90s, alertname: SwarmOracleNodeDown, exp_alerts: []}
      - eval_time: 4m
        alertname: SwarmOracleNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: swarmoracle, instance: a}
            exp_annotations:
              summary: a is down
              description: Start the node, or check the end of its log.
      - eval_time: 4m
        alertname: SwarmOracleNotServing
        exp_alerts:
          - exp_labels: {severity: critical, instance: b, state: disk-full}
            exp_annotations:
              summary: b reports the health condition disk-full
              description: See docs/reference/troubles.md.
      - eval_time: 2m
        alertname: SwarmOracleBackupLate
        exp_alerts:
          - exp_labels: {severity: warning, instance: c, state: backup-late}
            exp_annotations:
              summary: c has not backed up recent writes
              description: Its health conditions give the cause; see docs/recovery.md.
      - {eval_time: 9m, alertname: SwarmOracleTrouble, exp_alerts: []}
      - eval_time: 11m
        alertname: SwarmOracleTrouble
        exp_alerts:
          - exp_labels: {severity: warning, instance: b, state: disk-low}
            exp_annotations:
              summary: b has reported disk-low for ten minutes
              description: See docs/reference/troubles.md.

  - name: errors, latency, slow finality, unknown writes, Byzantine faults, restarts, rejections
    interval: 15s
    input_series:
      - {series: 'swarmoracle_http_requests_total{instance="a",route="ask",status="2xx"}', values: '0+90x100'}
      - {series: 'swarmoracle_http_requests_total{instance="a",route="ask",status="5xx"}', values: '0+10x100'}
      - {series: 'swarmoracle_http_request_duration_seconds_bucket{instance="a",route="ask",le="1"}', values: '0+0x100'}
      - {series: 'swarmoracle_http_request_duration_seconds_bucket{instance="a",route="ask",le="5"}', values: '0+100x100'}
      - {series: 'swarmoracle_http_request_duration_seconds_bucket{instance="a",route="ask",le="+Inf"}', values: '0+100x100'}
      - {series: 'swarmoracle_finality_delay_seconds_bucket{instance="a",le="5"}', values: '0+0x100'}
      - {series: 'swarmoracle_finality_delay_seconds_bucket{instance="a",le="15"}', values: '0+9x100'}
      - {series: 'swarmoracle_finality_delay_seconds_bucket{instance="a",le="+Inf"}', values: '0+9x100'}
      - {series: 'swarmoracle_writes_total{instance="a",outcome="undecided"}', values: '0+1x100'}
      - {series: 'swarmoracle_lanes_forked_total{instance="a"}', values: '0x50 1x50'}
      - {series: 'swarmoracle_bundles_invalid_total{instance="a"}', values: '0x100'}
      - {series: 'swarmoracle_finality_evidence_total{instance="a"}', values: '0x100'}
      - {series: 'process_cpu_seconds_total{job="swarmoracle",instance="a"}', values: '0+1x20 0+1x20 0+1x20 0+1x40'}
      - {series: 'swarmoracle_sockets_refused_total{instance="a"}', values: '0+1x100'}
      - {series: 'swarmoracle_watches_refused_total{instance="a"}', values: '0x100'}
      - {series: 'swarmoracle_event_followers_refused_total{instance="a"}', values: '0x100'}
    promql_expr_test:
      - expr: sort(count by (alertname) (ALERTS{alertstate="firing"}))
        eval_time: 24m
        exp_samples:
          - {labels: '{alertname="SwarmOracleErrors"}', value: 1}
          - {labels: '{alertname="SwarmOracleSlow"}', value: 1}
          - {labels: '{alertname="SwarmOracleFinalitySlow"}', value: 1}
          - {labels: '{alertname="SwarmOracleWritesUnknown"}', value: 1}
          - {labels: '{alertname="SwarmOracleLies"}', value: 1}
          - {labels: '{alertname="SwarmOracleRestarts"}', value: 1}
          - {labels: '{alertname="SwarmOracleFull"}', value: 1}

  - name: a swarm whose backups fail and that has too few validators
    interval: 15s
    input_series:
      - {series: 'swarmoracle_protection_problem{instance="a",swarm="p",problem="backup-late"}', values: '1x80'}
      - {series: 'swarmoracle_protection_problem{instance="b",swarm="p",problem="backup-late"}', values: '1x80'}
      - {series: 'swarmoracle_protection_failures_tolerated{instance="a",swarm="p",level="final"}', values: '0x80'}
      - {series: 'swarmoracle_protection_failures_intended{instance="a",swarm="p",level="final"}', values: '1x80'}
      - {series: 'swarmoracle_protection_failures_tolerated{instance="a",swarm="small",level="final"}', values: '0x80'}
      - {series: 'swarmoracle_protection_failures_intended{instance="a",swarm="small",level="final"}', values: '0x80'}
    promql_expr_test:
      - expr: 'count by (alertname, swarm) (ALERTS{alertstate="firing"})'
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="SwarmOracleSwarmAtRisk",swarm="p"}', value: 1}
          - {labels: '{alertname="SwarmOracleToleranceLow",swarm="p"}', value: 1}

  - name: stuck and slow exporters fire an alert, but a busy one and its long polls do not
    interval: 15s
    input_series:
      - {series: 'swarmoracle_export_lag_blocks{job="slow"}', values: '2000+10x80'}
      - {series: 'swarmoracle_export_lag_blocks{job="stuck"}', values: '3x80'}
      - {series: 'swarmoracle_export_rows_total{job="stuck"}', values: '9x80'}
      - {series: 'swarmoracle_export_failures_total{job="stuck"}', values: '0+1x80'}
      - {series: 'swarmoracle_export_lag_blocks{job="busy"}', values: '3x80'}
      - {series: 'swarmoracle_export_rows_total{job="busy"}', values: '0+9x80'}
      - {series: 'swarmoracle_export_failures_total{job="busy"}', values: '0+1x80'}
      - series: 'swarmoracle_http_request_duration_seconds_bucket{route="listLedgerChanges",le="5"}'
        values: '0+7x80'
      - series: 'swarmoracle_http_request_duration_seconds_bucket{route="listLedgerChanges",le="+Inf"}'
        values: '0+7x80'
    promql_expr_test:
      - expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})'
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="SwarmOracleExportLag",job="slow"}', value: 1}
          - {labels: '{alertname="SwarmOracleExportLag",job="stuck"}', value: 1}
