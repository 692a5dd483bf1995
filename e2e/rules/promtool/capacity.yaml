rule_files: [../../../helm/traffic-monitor/rules/capacity.yaml]
evaluation_interval: 30s

tests:
  - name: a cachegroup fills up and empties; two monitors poll all of its caches
    interval: 1m
    input_series:
      - series: tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "790x9 800x9 900x9 500x10"
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "1000x40"
      - series: tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "790x9 800x9 900x9 500x10"
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "1000x40"
      # Cut off, with old values: it must neither hide the alert for paris nor raise one for rome.
      - {
          series: 'tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-3", cachegroup="paris"}',
          values: "0x40",
        }
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-3", cachegroup="paris"}
        values: "1000x40"
      - {
          series: 'tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-3", cachegroup="rome"}',
          values: "999x40",
        }
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-3", cachegroup="rome"}
        values: "1000x40"
      # It belongs to another group, and measures no cache of paris.
      - {
          series: 'tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-4", cachegroup="rome"}',
          values: "100x40",
        }
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-4", cachegroup="rome"}
        values: "1000x40"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "0x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-4"}', values: "1x40" }
    alert_rule_test:
      - { eval_time: 9m, alertname: TrafficMonitorCachegroupNearlyFull, exp_alerts: [] }
      - eval_time: 19m
        alertname: TrafficMonitorCachegroupNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Cachegroup paris is at 80% of its capacity.
              description: The available caches of cachegroup paris of CDN cdn1 have little bandwidth left below their limits.
              runbook: docs/runbooks/TrafficMonitorCachegroupNearlyFull.md
              web_ui: "#caches?cachegroup=paris&sort=use&order=down"
      - { eval_time: 19m, alertname: TrafficMonitorCachegroupFull, exp_alerts: [] }
      - eval_time: 26m
        alertname: TrafficMonitorCachegroupFull
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Cachegroup paris is at 90% of its capacity.
              description: The available caches of cachegroup paris of CDN cdn1 are close to the traffic at which they go down.
              runbook: docs/runbooks/TrafficMonitorCachegroupFull.md
              web_ui: "#caches?cachegroup=paris&sort=use&order=down"
      - { eval_time: 33m, alertname: TrafficMonitorCachegroupNearlyFull, exp_alerts: [] }
      - { eval_time: 33m, alertname: TrafficMonitorCachegroupFull, exp_alerts: [] }

  # Two caches of 10 Gbit/s with `availableBandwidthInKbps > 1750000`. The traffic grows by 1 % of the limit each
  # minute, so the first cache goes down after 30 minutes, at 82.5 % of the link speed.
  - name: both alerts fire before a threshold takes the first cache down
    interval: 1m
    input_series:
      - series: tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "11550000+165000x30"
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "16500000x29 8250000"
      - series: tm_cachegroup_demand_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "11550000+165000x30"
      - series: tm_cachegroup_usable_capacity_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "20000000x29 10000000"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x30" }
    alert_rule_test:
      - eval_time: 17m30s
        alertname: TrafficMonitorCachegroupNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Cachegroup paris is at 86.5% of its capacity.
              description: The available caches of cachegroup paris of CDN cdn1 have little bandwidth left below their limits.
              runbook: docs/runbooks/TrafficMonitorCachegroupNearlyFull.md
              web_ui: "#caches?cachegroup=paris&sort=use&order=down"
      - eval_time: 24m30s
        alertname: TrafficMonitorCachegroupFull
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Cachegroup paris is at 93.5% of its capacity.
              description: The available caches of cachegroup paris of CDN cdn1 are close to the traffic at which they go down.
              runbook: docs/runbooks/TrafficMonitorCachegroupFull.md
              web_ui: "#caches?cachegroup=paris&sort=use&order=down"

  - name: two members poll a share each, and only the sum counts
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-1", cachegroup="a&b c"}',
          values: "95x20",
        }
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-1", cachegroup="a&b c"}
        values: "100x20"
      - {
          series: 'tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-2", cachegroup="a&b c"}',
          values: "100x9 855x10",
        }
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-2", cachegroup="a&b c"}
        values: "900x20"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x20" }
    alert_rule_test:
      - { eval_time: 9m, alertname: TrafficMonitorCachegroupNearlyFull, exp_alerts: [] }
      - { eval_time: 9m, alertname: TrafficMonitorCachegroupFull, exp_alerts: [] }
      - eval_time: 16m
        alertname: TrafficMonitorCachegroupFull
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1, cachegroup: a&b c }
            exp_annotations:
              summary: Cachegroup a&b c is at 95% of its capacity.
              description: The available caches of cachegroup a&b c of CDN cdn1 are close to the traffic at which they go down.
              runbook: docs/runbooks/TrafficMonitorCachegroupFull.md
              web_ui: "#caches?cachegroup=a%26b+c&sort=use&order=down"

  - name: half of the caches fail, and a monitor restarts meanwhile
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "600x20",
        }
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "1000x4 500x15"
      - series: tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "600x7 stale _ 0 600x9"
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "1000x4 500x2 stale _ 500x10"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x7 0x2 1x9" }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorCachegroupFull, exp_alerts: [] }
      - eval_time: 10m
        alertname: TrafficMonitorCachegroupFull
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Cachegroup paris is at 120% of its capacity.
              description: The available caches of cachegroup paris of CDN cdn1 are close to the traffic at which they go down.
              runbook: docs/runbooks/TrafficMonitorCachegroupFull.md
              web_ui: "#caches?cachegroup=paris&sort=use&order=down"

  - name: overloaded caches go down and come back in turn
    interval: 1m
    input_series:
      - series: tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "700 700 700 700 700 700 700 700 700"
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "1000 0 1000 0 1000 0 1000 0 1000"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x8" }
    alert_rule_test:
      - eval_time: 7m30s
        alertname: TrafficMonitorCachegroupFull
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Cachegroup paris is at 140% of its capacity.
              description: The available caches of cachegroup paris of CDN cdn1 are close to the traffic at which they go down.
              runbook: docs/runbooks/TrafficMonitorCachegroupFull.md
              web_ui: "#caches?cachegroup=paris&sort=use&order=down"

  - name: no cache is available, which is another alert
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_traffic_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "600x20",
        }
      - series: tm_cachegroup_traffic_limit_kbps{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "0x20"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
    alert_rule_test:
      - { eval_time: 15m, alertname: TrafficMonitorCachegroupNearlyFull, exp_alerts: [] }
      - { eval_time: 15m, alertname: TrafficMonitorCachegroupFull, exp_alerts: [] }
