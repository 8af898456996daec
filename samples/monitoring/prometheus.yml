# Scrapes the nodes in targets.json. Write that file again after you add or remove a node:
#
#   jq '[.nodes[] | {targets: [.rpc], labels: {node: .name}}]' .testnet/network.json >monitoring/targets.json
global:
  # A node waits a few seconds for unresponsive nodes before it returns its metrics, so do not shorten the timeout.
  scrape_interval: 5s
  scrape_timeout: 5s
  evaluation_interval: 1s

rule_files:
  - alerts.yml

scrape_configs:
  # Give each chain its own job, with a name that starts with "firetower".
  - job_name: firetower
    file_sd_configs:
      - files: [targets.json]
