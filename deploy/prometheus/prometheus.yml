# For the profile `monitoring` of ../compose.yaml.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: holt
    basic_auth: { username: default, password_file: /run/secrets/password }
    # A stopped container has no name, so a discovered list would never show a server as down. Add
    # holt-3 and holt-4 while the cluster has five servers.
    static_configs:
      - targets: ["holt-0:9121", "holt-1:9121", "holt-2:9121"]
