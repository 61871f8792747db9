# Scrapes the three nodes of `cargo xtask cluster`: prometheus --config.file=docs/monitoring/prometheus.yml
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # One job for each cluster. The alerts expect "raftd" in its name.
  - job_name: raftd
    static_configs:
      - targets: ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"]
    # With TLS; the certificate and the key only with --client-cert-auth:
    # scheme: https
    # tls_config:
    #   ca_file: /etc/prometheus/raftd/ca.pem
    #   cert_file: /etc/prometheus/raftd/prometheus.pem
    #   key_file: /etc/prometheus/raftd/prometheus-key.pem
