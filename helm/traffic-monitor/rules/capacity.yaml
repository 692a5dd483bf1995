# Alerts on the bandwidth of cachegroups. A monitor measures only the caches that it polls, so both sides of the ratio
# are sums over all serving monitors: a cache that several monitors poll counts equally often on both sides. Averages
# over two minutes keep an alert firing while overloaded caches go down and come back. For a cachegroup without an
# available cache, TrafficMonitorCachegroupDown fires instead.
groups:
  - name: traffic-monitor-capacity
    rules:
      - alert: TrafficMonitorCachegroupNearlyFull
        expr: |
          sum by (namespace, cdn, cachegroup) (
            avg_over_time(tm_cachegroup_traffic_kbps[2m])
            and on (namespace, instance) tm_answers_routers == 1
          ) / (sum by (namespace, cdn, cachegroup) (
            avg_over_time(tm_cachegroup_traffic_limit_kbps[2m])
            and on (namespace, instance) tm_answers_routers == 1
          ) > 0) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Cachegroup {{ $labels.cachegroup }} is at {{ $value | humanizePercentage }} of its capacity.
          description: >-
            The available caches of cachegroup {{ $labels.cachegroup }} of CDN {{ $labels.cdn }} have
            little bandwidth left below their limits.
          runbook: docs/runbooks/TrafficMonitorCachegroupNearlyFull.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}&sort=use&order=down"

      - alert: TrafficMonitorCachegroupFull
        expr: |
          sum by (namespace, cdn, cachegroup) (
            avg_over_time(tm_cachegroup_traffic_kbps[2m])
            and on (namespace, instance) tm_answers_routers == 1
          ) / (sum by (namespace, cdn, cachegroup) (
            avg_over_time(tm_cachegroup_traffic_limit_kbps[2m])
            and on (namespace, instance) tm_answers_routers == 1
          ) > 0) >= 0.9
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Cachegroup {{ $labels.cachegroup }} is at {{ $value | humanizePercentage }} of its capacity.
          description: >-
            The available caches of cachegroup {{ $labels.cachegroup }} of CDN {{ $labels.cdn }} are
            close to the traffic at which they go down.
          runbook: docs/runbooks/TrafficMonitorCachegroupFull.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}&sort=use&order=down"
