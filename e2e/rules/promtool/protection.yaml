rule_files: [../../../helm/traffic-monitor/rules/protection.yaml]
evaluation_interval: 15s

tests:
  - name: a cache is ejected and retried, with gaps of 30 s, until it is fixed
    interval: 15s
    input_series:
      - series: tm_outlier_cache_error_ratio{cdn="cdn1", instance="tm-1", cachegroup="paris", cache="a&b"}
        values: "0.42x2 stale _ 0.42x4 stale _ 0.42x8 stale _ 0.42x16 stale"
      # Ejected once, and healthy after that.
      - series: tm_outlier_cache_error_ratio{cdn="cdn1", instance="tm-1", cachegroup="rome", cache="once"}
        values: "0.9x2 stale"
      - series: tm_outlier_cache_error_ratio{cdn="cdn1", instance="cut-off", cachegroup="rome", cache="old"}
        values: "0.9x60"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x60" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="cut-off"}', values: "0x60" }
    alert_rule_test:
      - { eval_time: 2m45s, alertname: TrafficMonitorCacheServesErrors, exp_alerts: [] }
      - eval_time: 3m
        alertname: TrafficMonitorCacheServesErrors
        exp_alerts: &errors
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris, cache: a&b }
            exp_annotations:
              summary: Cache a&b serves 42% 5xx.
              description: That is far more than the rest of cachegroup paris of CDN cdn1.
              runbook: docs/runbooks/TrafficMonitorCacheServesErrors.md
              web_ui: "#caches?cache=a%26b"
      # During the third gap, and after it.
      - { eval_time: 5m30s, alertname: TrafficMonitorCacheServesErrors, exp_alerts: *errors }
      - { eval_time: 6m, alertname: TrafficMonitorCacheServesErrors, exp_alerts: *errors }
      - { eval_time: 12m, alertname: TrafficMonitorCacheServesErrors, exp_alerts: [] }

  - name: one cachegroup is kept available, with a short break
    interval: 30s
    input_series:
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="tm-1", cachegroup="paris", scope="cachegroup"}
        values: "4x5 stale _ 3x9 stale"
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="cut-off", cachegroup="rome", scope="cachegroup"}
        values: "4x30"
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="cut-off", cachegroup="oslo", scope="cdn"}
        values: "4x30"
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="paris"}
        values: "8x30"
      - {
          series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="paris"}',
          values: "0x30",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x30" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="cut-off"}', values: "0x30" }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorCachegroupKeptAvailable, exp_alerts: [] }
      - eval_time: 6m
        alertname: TrafficMonitorCachegroupKeptAvailable
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, cachegroup: paris }
            exp_annotations:
              summary: Cachegroup paris has overloaded caches that are kept available.
              description: >-
                Too few caches of cachegroup paris of CDN cdn1 pass their thresholds, so routers still use up to 3 that
                do not.
              runbook: docs/runbooks/TrafficMonitorCachegroupKeptAvailable.md
              web_ui: "#caches?cachegroup=paris&state=kept"
      - { eval_time: 6m, alertname: TrafficMonitorManyCachesKeptAvailable, exp_alerts: [] }
      - { eval_time: 11m, alertname: TrafficMonitorCachegroupKeptAvailable, exp_alerts: [] }

  - name: the minimum of the CDN keeps caches, and each counts once for two monitors
    interval: 30s
    input_series:
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="tm-1", cachegroup="paris", scope="cdn"}
        values: "8x14 stale"
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="tm-2", cachegroup="paris", scope="cdn"}
        values: "8x14 stale"
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="tm-1", cachegroup="rome", scope="cdn"}
        values: "4x14 stale"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x20" }
    alert_rule_test:
      - { eval_time: 1m, alertname: TrafficMonitorManyCachesKeptAvailable, exp_alerts: [] }
      - eval_time: 2m
        alertname: TrafficMonitorManyCachesKeptAvailable
        exp_alerts: &many
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: 12 caches of CDN cdn1 fail their thresholds and are kept available.
              description: Either a threshold is mistyped, or much of the CDN is full.
              runbook: docs/runbooks/TrafficMonitorManyCachesKeptAvailable.md
              web_ui: "#caches?state=kept"
      - { eval_time: 6m, alertname: TrafficMonitorCachegroupKeptAvailable, exp_alerts: [] }
      - { eval_time: 9m, alertname: TrafficMonitorManyCachesKeptAvailable, exp_alerts: [] }

  - name: the minimums of three cachegroups keep a quarter of the CDN, and then more
    interval: 30s
    input_series:
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="tm-1", cachegroup="paris", scope="cachegroup"}
        values: "2x9 4x10"
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="tm-1", cachegroup="rome", scope="cachegroup"}
        values: "4x20"
      - series: tm_cachegroup_caches_kept{cdn="cdn1", instance="tm-1", cachegroup="oslo", scope="cachegroup"}
        values: "4x20"
      - series: tm_cachegroup_caches_available{cdn="cdn1", instance="tm-1", cachegroup="all"}
        values: "38x20"
      - { series: 'tm_cachegroup_caches_down{cdn="cdn1", instance="tm-1", cachegroup="all"}', values: "2x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorManyCachesKeptAvailable, exp_alerts: [] }
      - { eval_time: 8m, alertname: TrafficMonitorManyCachesKeptAvailable, exp_alerts: *many }
