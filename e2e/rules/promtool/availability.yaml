rule_files: [../../../helm/traffic-monitor/rules/availability.yaml]
evaluation_interval: 30s

tests:
  - name: a cachegroup loses all of its caches, and gets them back
    interval: 1m
    input_series:
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "4x3 0x9 4x10"
      # It has just started and knows nothing: it must not count.
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "0x3 0x9 4x10"
      # It is cut off, and has the last verdicts from before: it must not count either.
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-3", cachegroup="paris"}
        values: "4x22"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "0x3 4x9 0x10"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "4x3 4x9 0x10"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-3", cachegroup="paris"}
        values: "0x22"
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="london"}
        values: "4x30"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="london"}
        values: "0x30"
      # In maintenance: all of its caches are ADMIN_DOWN, which must not page.
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="rome"}
        values: "4x3 0x27"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="rome"}
        values: "0x30"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x30" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "0x3 1x27" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "0x30" }
    alert_rule_test:
      - { eval_time: 3m, alertname: TrafficMonitorCachegroupDown, exp_alerts: [] }
      - eval_time: 6m
        alertname: TrafficMonitorCachegroupDown
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Cachegroup paris has no available cache.
              description: No monitor of CDN cdn1 sees an available cache in cachegroup paris.
              runbook: docs/runbooks/TrafficMonitorCachegroupDown.md
              web_ui: "#caches?cachegroup=paris&state=down"
      - { eval_time: 16m, alertname: TrafficMonitorCachegroupDown, exp_alerts: [] }

  - name: more than a quarter of a cachegroup is down for all monitors, and recovers
    interval: 1m
    input_series:
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "9x3 7x12 9x20"
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "9x3 9x1 6x10 10x20"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "1x3 3x12 1x20"
      # For two minutes it sees fewer than the other: one good view is enough.
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "1x3 1x1 4x10 0x20"
      # Cut off, with the last verdicts from before.
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-3", cachegroup="paris"}
        values: "10x40"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-3", cachegroup="paris"}
        values: "0x40"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "0x40" }
    alert_rule_test:
      - { eval_time: 5m, alertname: TrafficMonitorCachegroupDegraded, exp_alerts: [] }
      - eval_time: 12m
        alertname: TrafficMonitorCachegroupDegraded
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: More than a quarter of cachegroup paris is down.
              description: 30% of the caches in service of cachegroup paris of CDN cdn1 are not available.
              runbook: docs/runbooks/TrafficMonitorCachegroupDegraded.md
              web_ui: "#caches?cachegroup=paris&state=down"
      - { eval_time: 20m, alertname: TrafficMonitorCachegroupDegraded, exp_alerts: [] }

  - name: six of ten caches are in maintenance, and half of the others fail
    interval: 1m
    input_series:
      - { series: 'tm_cachegroup_caches{cdn="cdn1", instance="tm-1", cachegroup="paris"}', values: "10x20" }
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "4x5 2x15"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "0x5 2x15"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
    alert_rule_test:
      - { eval_time: 5m, alertname: TrafficMonitorCachegroupDegraded, exp_alerts: [] }
      - eval_time: 12m
        alertname: TrafficMonitorCachegroupDegraded
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: More than a quarter of cachegroup paris is down.
              description: 50% of the caches in service of cachegroup paris of CDN cdn1 are not available.
              runbook: docs/runbooks/TrafficMonitorCachegroupDegraded.md
              web_ui: "#caches?cachegroup=paris&state=down"

  - name: delivery services are down, and come back
    interval: 1m
    input_series:
      - series: tm_delivery_services_down{cdn="cdn1", instance="tm-1"}
        values: "0x2 60x6 0x12"
      # It has just started: it must not count.
      - series: tm_delivery_services_down{cdn="cdn1", instance="tm-2"}
        values: "90x2 60x6 0x12"
      # It has no snapshot, so it knows no delivery service: it must not count either.
      - series: tm_delivery_services_down{cdn="cdn1", instance="tm-3"}
        values: "0x20"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "0x2 1x18" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "0x20" }
    alert_rule_test:
      - { eval_time: 3m, alertname: TrafficMonitorDeliveryServicesDown, exp_alerts: [] }
      - eval_time: 6m
        alertname: TrafficMonitorDeliveryServicesDown
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: 60 delivery services of CDN cdn1 are not available.
              description: Routers send their traffic to the bypass, or refuse it.
              runbook: docs/runbooks/TrafficMonitorDeliveryServicesDown.md
              web_ui: "#services"
      - { eval_time: 12m, alertname: TrafficMonitorDeliveryServicesDown, exp_alerts: [] }

  - name: two monitors disagree, and agree again
    interval: 1m
    input_series:
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "10x60"
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "10x9 8x19 10x30"
      # It is not ready, so routers do not see its verdicts.
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-3", cachegroup="paris"}
        values: "0x60"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x60" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x60" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "0x60" }
    alert_rule_test:
      - { eval_time: 9m, alertname: TrafficMonitorsDisagree, exp_alerts: [] }
      - { eval_time: 15m, alertname: TrafficMonitorsDisagree, exp_alerts: [] }
      - eval_time: 25m
        alertname: TrafficMonitorsDisagree
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Monitors disagree about 2 caches of cachegroup paris.
              description: >-
                For ten minutes the monitors of CDN cdn1 have given routers different states for cachegroup paris.
              runbook: docs/runbooks/TrafficMonitorsDisagree.md
              web_ui: "#caches?cachegroup=paris"
      - { eval_time: 40m, alertname: TrafficMonitorsDisagree, exp_alerts: [] }

  - name: the last monitor that could check a cachegroup refuses routers for a while
    interval: 1m
    input_series:
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "4x20"
      - series: tm_cachegroup_caches_unconfirmed{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "4x20"
      # Half of the caches are confirmed.
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="rome"}
        values: "4x20"
      - series: tm_cachegroup_caches_unconfirmed{cdn="cdn1", instance="tm-1", cachegroup="rome"}
        values: "2x20"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x5 0x5 1x8" }
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "4x20"
    alert_rule_test:
      - { eval_time: 5m, alertname: TrafficMonitorCachegroupUnconfirmed, exp_alerts: [] }
      - eval_time: 10m
        alertname: TrafficMonitorCachegroupUnconfirmed
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: No monitor can check cachegroup paris.
              description: Routers of CDN cdn1 still send clients to 4 of its caches, which may be down.
              runbook: docs/runbooks/TrafficMonitorCachegroupUnconfirmed.md
              web_ui: "#caches?cachegroup=paris&state=unconfirmed"
      - { eval_time: 15m, alertname: TrafficMonitorCachegroupUnconfirmed, exp_alerts: [] }

  - name: an ONLINE cache does not let a monitor's last states hide dead caches
    interval: 1m
    input_series:
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x10" }
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "4x10"
      - series: tm_cachegroup_caches_unconfirmed{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "3x10"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "0x10"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x10" }
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "1x10"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "3x10"
    alert_rule_test:
      - eval_time: 8m
        alertname: TrafficMonitorCacheDown
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: A cache in cachegroup paris is down.
              description: It is in service, but no monitor of CDN cdn1 has seen it available for five minutes.
              runbook: docs/runbooks/TrafficMonitorCacheDown.md
              web_ui: "#caches?cachegroup=paris&state=down"
