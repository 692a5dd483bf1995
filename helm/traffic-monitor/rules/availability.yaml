# Alerts on caches. Every monitor reports the whole CDN, so an alert takes the best value of the monitors that know:
# - A monitor that refuses routers neither raises nor hides an alert. If all refuse, TrafficMonitorsDown fires.
# - A monitor does not count for a cachegroup if most of its available caches are unconfirmed. If that leaves no
#   monitor, TrafficMonitorCachegroupUnconfirmed fires.
# Targets have the label cdn. Alerts are per namespace, so that a trial release of the same CDN does not affect them.
groups:
  - name: traffic-monitor-availability
    rules:
      # Caches that are ADMIN_DOWN do not count as down: maintenance of a site must not page.
      - alert: TrafficMonitorCachegroupDown
        expr: |
          max by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_available
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          ) == 0 and min by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_down
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          ) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Cachegroup {{ $labels.cachegroup }} has no available cache.
          description: No monitor of CDN {{ $labels.cdn }} sees an available cache in cachegroup {{ $labels.cachegroup }}.
          runbook: docs/runbooks/TrafficMonitorCachegroupDown.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}&state=down"

      - alert: TrafficMonitorCachegroupUnconfirmed
        expr: |
          max by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_unconfirmed
            and on (namespace, instance) tm_answers_routers == 1
          ) unless on (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_available
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No monitor can check cachegroup {{ $labels.cachegroup }}.
          description: >-
            Routers of CDN {{ $labels.cdn }} still send clients to {{ $value }} of its caches, which may be down.
          runbook: docs/runbooks/TrafficMonitorCachegroupUnconfirmed.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}&state=unconfirmed"

      # Counts only caches in service: otherwise caches in maintenance would hide failures of the others.
      - alert: TrafficMonitorCachegroupDegraded
        expr: |
          min by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_down / (tm_cachegroup_caches_available + tm_cachegroup_caches_down)
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          ) > 0.25
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: More than a quarter of cachegroup {{ $labels.cachegroup }} is down.
          description: >-
            {{ $value | humanizePercentage }} of the caches in service of cachegroup {{ $labels.cachegroup }} of CDN
            {{ $labels.cdn }} are not available.
          runbook: docs/runbooks/TrafficMonitorCachegroupDegraded.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}&state=down"

      # Catches failures that are spread so evenly that no cachegroup stands out. The minimums keep small CDNs quiet.
      - alert: TrafficMonitorManyCachesDown
        expr: |
          (sum by (namespace, cdn) (min by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_down
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          )) >= 5) / max by (namespace, cdn) (
            sum by (namespace, cdn, instance) (tm_cachegroup_caches_available + tm_cachegroup_caches_down)
            and on (namespace, instance) tm_answers_routers == 1
          ) > 0.1 and count by (namespace, cdn) (min by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_down
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          ) > 0) >= 3
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanizePercentage }} of the caches of CDN {{ $labels.cdn }} are down."
          description: They are in three or more cachegroups. Look for a common cause, such as a rollout.
          runbook: docs/runbooks/TrafficMonitorManyCachesDown.md
          web_ui: "#caches?state=down"

      # One alert for each cache that all monitors name. A cachegroup whose caches they do not name gets one without a
      # name: monitors name only the first 50.
      - alert: TrafficMonitorCacheDown
        expr: |
          count by (namespace, cdn, cachegroup, cache) (
            tm_down_cache
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          ) >= on (namespace, cdn, cachegroup) group_left count by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_down
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          ) or on (namespace, cdn, cachegroup) min by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_down
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, cachegroup) tm_cachegroup_caches_unconfirmed > tm_cachegroup_caches_available / 2
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ with $labels.cache }}Cache {{ . }}{{ else }}A cache{{ end }} in cachegroup {{ $labels.cachegroup }} is down.
          description: It is in service, but no monitor of CDN {{ $labels.cdn }} has seen it available for five minutes.
          runbook: docs/runbooks/TrafficMonitorCacheDown.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}&state=down"

      # Looks back, because a cache may have another certificate for each IP family, and polls alternate.
      - alert: TrafficMonitorCacheCertificateExpiring
        expr: |
          min by (namespace, cdn, cachegroup, cache) (
            min_over_time(tm_cachegroup_certificate_expiry_timestamp_seconds[5m])
          ) - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The certificate of cache {{ $labels.cache }} expires within 14 days.
          description: It is the first to expire in cachegroup {{ $labels.cachegroup }} of CDN {{ $labels.cdn }}.
          runbook: docs/runbooks/TrafficMonitorCacheCertificateExpiring.md
          web_ui: "#caches?cache={{ $labels.cache | urlquery }}"

      # The worst value of all monitors, because one that has restarted has lost its history. Looks back five minutes,
      # so that the alert does not flap with the cache.
      - alert: TrafficMonitorCacheFlapping
        expr: |
          max by (namespace, cdn, cachegroup, cache) (
            max_over_time(tm_flapping_cache_changes[5m])
            and on (namespace, instance) tm_answers_routers == 1
          )
        labels:
          severity: warning
        annotations:
          summary: Cache {{ $labels.cache }} is flapping.
          description: >-
            Cache {{ $labels.cache }} in cachegroup {{ $labels.cachegroup }} of CDN {{ $labels.cdn }} has gone down or
            come back at least {{ $value }} times in 15 minutes.
          runbook: docs/runbooks/TrafficMonitorCacheFlapping.md
          web_ui: "#caches?cache={{ $labels.cache | urlquery }}"

      # One alert for each delivery service, so that each can be silenced. One more, without a name, fires if more are
      # down than the 50 that a monitor names.
      - alert: TrafficMonitorDeliveryServicesDown
        expr: |
          (
            count by (namespace, cdn, delivery_service) (
              tm_delivery_service_down
              and on (namespace, instance) tm_answers_routers == 1
            ) >= on (namespace, cdn) group_left count by (namespace, cdn) (
              group by (namespace, cdn, instance) (tm_delivery_service_down)
              and on (namespace, instance) tm_answers_routers == 1
            ) or min by (namespace, cdn) (
              tm_delivery_services_down
              and on (namespace, instance) tm_answers_routers == 1
            ) > 50
          ) and on (namespace, cdn) min by (namespace, cdn) (
            tm_delivery_services_down
            and on (namespace, instance) tm_answers_routers == 1
          ) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ with $labels.delivery_service }}Delivery service {{ . }} of CDN {{ $labels.cdn }} is{{ else }}{{ $value }}
            delivery services of CDN {{ $labels.cdn }} are{{ end }} not available.
          description: >-
            Routers send {{ if $labels.delivery_service }}its{{ else }}their{{ end }} traffic to the bypass, or refuse it.
          runbook: docs/runbooks/TrafficMonitorDeliveryServicesDown.md
          web_ui: "{{ with $labels.delivery_service }}#caches?ds={{ . | urlquery }}{{ else }}#services{{ end }}"

      - alert: TrafficMonitorsDisagree
        expr: |
          max by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_available
            and on (namespace, instance) tm_answers_routers == 1
          ) - min by (namespace, cdn, cachegroup) (
            tm_cachegroup_caches_available
            and on (namespace, instance) tm_answers_routers == 1
          ) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Monitors disagree about {{ $value }} caches of cachegroup {{ $labels.cachegroup }}.
          description: >-
            For ten minutes the monitors of CDN {{ $labels.cdn }} have given routers different states for cachegroup
            {{ $labels.cachegroup }}.
          runbook: docs/runbooks/TrafficMonitorsDisagree.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}"
