rule_files: [../../../helm/traffic-monitor/rules/availability.yaml]
evaluation_interval: 30s

tests:
  - name: a fifth of each cachegroup fails, and recovers
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "1x3 2x11 0x10",
        }
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="oslo"}
        values: "9x3 8x11 10x10"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "1x3 2x11 0x10"
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "9x3 8x11 10x10"
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "1x3 2x11 0x10",
        }
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="rome"}
        values: "9x3 8x11 10x10"
      # Cut off, with the last verdicts from before: it must not hide the alert.
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="oslo"}',
          values: "0x25",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="oslo"}',
          values: "10x25",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="paris"}',
          values: "0x25",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="paris"}',
          values: "10x25",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="rome"}',
          values: "0x25",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="rome"}',
          values: "10x25",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x25" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "0x25" }
    alert_rule_test:
      - { eval_time: 8m, alertname: TrafficMonitorManyCachesDown, exp_alerts: [] }
      - eval_time: 12m
        alertname: TrafficMonitorManyCachesDown
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: 20% of the caches of CDN cdn1 are down.
              description: They are in three or more cachegroups. Look for a common cause, such as a rollout.
              runbook: docs/runbooks/TrafficMonitorManyCachesDown.md
              web_ui: "#caches?state=down"
      - { eval_time: 12m, alertname: TrafficMonitorCachegroupDegraded, exp_alerts: [] }
      - { eval_time: 18m, alertname: TrafficMonitorManyCachesDown, exp_alerts: [] }

  - name: a monitor that is starting sees all caches down
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "0x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "0x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "0x10",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "0x10" }
    alert_rule_test:
      - { eval_time: 10m, alertname: TrafficMonitorManyCachesDown, exp_alerts: [] }

  - name: only one of two monitors sees many caches down
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "5x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "5x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "5x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "5x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "5x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "5x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="oslo"}',
          values: "0x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="oslo"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="paris"}',
          values: "0x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="paris"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="rome"}',
          values: "0x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-2", cachegroup="rome"}',
          values: "10x10",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x10" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x10" }
    alert_rule_test:
      - { eval_time: 10m, alertname: TrafficMonitorManyCachesDown, exp_alerts: [] }

  - name: the caches that are down are in two cachegroups
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "0x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "0x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "0x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "10x10",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x10" }
    alert_rule_test:
      - { eval_time: 10m, alertname: TrafficMonitorManyCachesDown, exp_alerts: [] }

  - name: a tenth of a large CDN is down
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "90x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "90x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "10x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "90x10",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x10" }
    alert_rule_test:
      - { eval_time: 10m, alertname: TrafficMonitorManyCachesDown, exp_alerts: [] }

  - name: three caches of a small CDN are down
    interval: 1m
    input_series:
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "1x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="oslo"}',
          values: "3x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "1x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "3x10",
        }
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "1x10",
        }
      - {
          series: 'tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="rome"}',
          values: "3x10",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x10" }
    alert_rule_test:
      - { eval_time: 10m, alertname: TrafficMonitorManyCachesDown, exp_alerts: [] }

  - name: a cache flaps and settles
    interval: 1m
    input_series:
      - series: tm_flapping_cache_changes{cdn="cdn1", instance="tm-1", cachegroup="paris", cache="edge-1"}
        values: "_x5 6 7 8 8 8 stale _ 6 stale"
      # It restarts and loses its history: it must not hide the alert.
      - series: tm_flapping_cache_changes{cdn="cdn1", instance="tm-2", cachegroup="paris", cache="edge-1"}
        values: "_x5 6 stale"
      # Cut off: it must not raise one.
      - series: tm_flapping_cache_changes{cdn="cdn1", instance="tm-3", cachegroup="paris", cache="edge-2"}
        values: "9x25"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x25" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x5 0 1x18" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "0x25" }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorCacheFlapping, exp_alerts: [] }
      - eval_time: 9m
        alertname: TrafficMonitorCacheFlapping
        exp_alerts:
          - &flapping
            exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris, cache: edge-1 }
            exp_annotations:
              summary: Cache edge-1 is flapping.
              description: >-
                Cache edge-1 in cachegroup paris of CDN cdn1 has gone down or come back at least 8 times in 15 minutes.
              runbook: docs/runbooks/TrafficMonitorCacheFlapping.md
              web_ui: "#caches?cache=edge-1"
      # The cache is below the limit for a moment.
      - eval_time: 11m
        alertname: TrafficMonitorCacheFlapping
        exp_alerts:
          - *flapping
      - { eval_time: 18m, alertname: TrafficMonitorCacheFlapping, exp_alerts: [] }

  - name: one cache dies and returns, another is not named, and one monitor alone sees a third down
    interval: 1m
    input_series:
      - series: tm_answers_routers{cdn="cdn1", instance="tm-1"}
        values: "1x20"
      - series: tm_down_cache{cdn="cdn1", instance="tm-1", cachegroup="oslo", cache="edge-1"}
        values: "_ _ 1x9 stale"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="oslo"}
        values: "0 0 1x9 0x8"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "0 0 1x9 0x8"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="rome"}
        values: "1x20"
      - series: tm_answers_routers{cdn="cdn1", instance="tm-2"}
        values: "1x20"
      - series: tm_down_cache{cdn="cdn1", instance="tm-2", cachegroup="oslo", cache="edge-1"}
        values: "_ _ 1x9 stale"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="oslo"}
        values: "0 0 1x9 0x8"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="paris"}
        values: "0 0 1x9 0x8"
      - series: tm_cachegroup_caches_down{cdn="cdn1", instance="tm-2", cachegroup="rome"}
        values: "0x20"
      - series: tm_down_cache{cdn="cdn1", instance="tm-1", cachegroup="rome", cache="edge-9"}
        values: "1x20"
      # It is starting, and must not hide the alert.
      - series: tm_answers_routers{cdn="cdn1", instance="tm-3"}
        values: "0x20"
    alert_rule_test:
      - { eval_time: 6m, alertname: TrafficMonitorCacheDown, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrafficMonitorCacheDown
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: oslo, cache: edge-1 }
            exp_annotations:
              summary: Cache edge-1 in cachegroup oslo is down.
              description: It is in service, but no monitor of CDN cdn1 has seen it available for five minutes.
              runbook: docs/runbooks/TrafficMonitorCacheDown.md
              web_ui: "#caches?cachegroup=oslo&state=down"
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: A cache in cachegroup paris is down.
              description: It is in service, but no monitor of CDN cdn1 has seen it available for five minutes.
              runbook: docs/runbooks/TrafficMonitorCacheDown.md
              web_ui: "#caches?cachegroup=paris&state=down"
      - { eval_time: 13m, alertname: TrafficMonitorCacheDown, exp_alerts: [] }

  - name: a certificate comes within 14 days of its end, and is renewed
    interval: 1m
    input_series:
      - series: tm_cachegroup_certificate_expiry_timestamp_seconds{cdn="cdn1", instance="tm-1", cachegroup="oslo", cache="edge-1"}
        values: "1209900x20 7776000x20"
    alert_rule_test:
      - { eval_time: 14m, alertname: TrafficMonitorCacheCertificateExpiring, exp_alerts: [] }
      - eval_time: 18m
        alertname: TrafficMonitorCacheCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: oslo, cache: edge-1 }
            exp_annotations:
              summary: The certificate of cache edge-1 expires within 14 days.
              description: It is the first to expire in cachegroup oslo of CDN cdn1.
              runbook: docs/runbooks/TrafficMonitorCacheCertificateExpiring.md
              web_ui: "#caches?cache=edge-1"
      - { eval_time: 28m, alertname: TrafficMonitorCacheCertificateExpiring, exp_alerts: [] }
