apiVersion: 1
providers:
  - name: holt
    options: { path: /etc/grafana/dashboards }
