# Prometheus configuration for monitoring a cluster; see docs/metrics.md.
rule_files:
  - alerts.yml

scrape_configs:
  # One job for each cluster. Its name must contain "stratalog".
  - job_name: stratalog
    scrape_interval: 15s
    # Every broker, at its client address. With --processes, only the first of each host, which reports all.
    static_configs:
      - targets: ["a.example:9400", "b.example:9400", "c.example:9400"]
    # If the cluster uses TLS:
    # scheme: https
    # tls_config: { ca_file: /etc/prometheus/stratalog-ca.pem }
    # If it requires authentication and metrics.open is false: a user with Describe on the cluster. Passwords require TLS.
    # basic_auth: { username: prometheus, password_file: /etc/prometheus/stratalog-password }
