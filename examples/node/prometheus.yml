# A Prometheus configuration that scrapes one Concordat node, and loads the alert rules beside this file.
rule_files:
  - alerts.yml

scrape_configs:
  # The alert rules rely on this name.
  - job_name: concordat
    static_configs:
      # The address under `http.listen` in node.json.
      - targets: ["127.0.0.1:8470"]
