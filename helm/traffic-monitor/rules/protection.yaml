# Alerts on the rules of docs/concepts/protections.md. Their metrics are absent while all is well, and come and go with
# the load or with each retry of a cache. So each alert looks back to bridge gaps, and waits longer than it looks back,
# so that a short episode does not fire. Kept caches count as available, so the alerts on caches that are down miss
# them.
groups:
  - name: traffic-monitor-protection
    rules:
      - alert: TrafficMonitorCacheServesErrors
        expr: |
          max by (namespace, cdn, cachegroup, cache) (
            max_over_time(tm_outlier_cache_error_ratio[2m])
            and on (namespace, instance) tm_answers_routers == 1
          )
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: Cache {{ $labels.cache }} serves {{ $value | humanizePercentage }} 5xx.
          description: That is far more than the rest of cachegroup {{ $labels.cachegroup }} of CDN {{ $labels.cdn }}.
          runbook: docs/runbooks/TrafficMonitorCacheServesErrors.md
          web_ui: "#caches?cache={{ $labels.cache | urlquery }}"

      - alert: TrafficMonitorCachegroupKeptAvailable
        expr: |
          max by (namespace, cdn, cachegroup) (
            max_over_time(tm_cachegroup_caches_kept{scope="cachegroup"}[2m])
            and on (namespace, instance) tm_answers_routers == 1
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Cachegroup {{ $labels.cachegroup }} has overloaded caches that are kept available.
          description: >-
            Too few caches of cachegroup {{ $labels.cachegroup }} of CDN {{ $labels.cdn }} pass their thresholds, so
            routers still use up to {{ $value }} that do not.
          runbook: docs/runbooks/TrafficMonitorCachegroupKeptAvailable.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}&state=kept"

      # The second condition finds a mistyped threshold if the cachegroups' own minimums keep the caches: over a quarter
      # of the caches in service are kept, in three or more cachegroups.
      - alert: TrafficMonitorManyCachesKeptAvailable
        expr: |
          sum by (namespace, cdn) (max by (namespace, cdn, cachegroup) (
            max_over_time(tm_cachegroup_caches_kept[1m])
            and on (namespace, instance) tm_answers_routers == 1
          )) and on (namespace, cdn) (
            (
              max_over_time(tm_cachegroup_caches_kept{scope="cdn"}[1m])
              or sum by (namespace, cdn, instance) (max_over_time(tm_cachegroup_caches_kept{scope="cachegroup"}[1m]))
                / sum by (namespace, cdn, instance) (tm_cachegroup_caches_available + tm_cachegroup_caches_down) > 0.25
                and count by (namespace, cdn, instance) (max_over_time(tm_cachegroup_caches_kept{scope="cachegroup"}[1m])) >= 3
            )
            and on (namespace, instance) tm_answers_routers == 1
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} caches of CDN {{ $labels.cdn }} fail their thresholds and are kept available."
          description: Either a threshold is mistyped, or much of the CDN is full.
          runbook: docs/runbooks/TrafficMonitorManyCachesKeptAvailable.md
          web_ui: "#caches?state=kept"
