# Add this to the scrape_configs of your Prometheus. The token needs the role viewer:
#   steel token create --role viewer --name prometheus
# Or give the control nodes the same file with steel node --viewer-token-file.
scrape_configs:
  - job_name: steelworks
    metrics_path: /metrics
    honor_labels: true                 # the label job names a job of Steelworks; without this all are called steelworks
    scrape_interval: 15s               # rates over two minutes need more than the two readings of the usual minute
    authorization: {credentials_file: /etc/prometheus/steelworks-token}
    static_configs:
      - targets: ["127.0.0.1:7600"]    # a control node on the machine of Prometheus
    # For control nodes on other machines: start them with steel node --join FILE --https, list their addresses
    # as targets, copy ca.pem from a node's folder, and uncomment these two lines.
    # scheme: https
    # tls_config: {ca_file: /etc/prometheus/steelworks-ca.pem}
rule_files: [prometheus-alerts.yml]
