# Scrapes a cluster and evaluates the alerting rules:
#
#   prometheus --config.file=configs/monitoring/prometheus.yml --storage.tsdb.path=/tmp/prometheus
#
# List the API addresses of all nodes, and put plan/ca.crt and a read-only agent's token beside this
# file. For `swarmoracle cluster up`, delete scheme, tls_config and authorization.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: swarmoracle
    scheme: https
    tls_config: {ca_file: ca.crt}
    authorization: {credentials_file: prometheus.token}
    static_configs:
      - targets: ['192.0.2.1:8001', '192.0.2.2:8001', '192.0.2.3:8001', '192.0.2.4:8001']
