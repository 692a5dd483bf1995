# Alerts on polls that are late, are missed, or fail over a whole IP family.
groups:
  - name: traffic-monitor-polling
    rules:
      - alert: TrafficMonitorPollsLate
        expr: |
          histogram_quantile(
            0.99, sum by (namespace, cdn, instance, poller, le) (rate(tm_poll_lateness_seconds_bucket[5m]))
          ) > 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Polls of {{ $labels.instance }} begin late.
          description: >-
            One in a hundred {{ $labels.poller }} polls of {{ $labels.instance }} begins more than
            {{ $value | humanizeDuration }} late. Cache failures are detected late.
          runbook: docs/runbooks/TrafficMonitorPollsLate.md

      # Polls of caches that are switched off are mostly skipped, which does no harm.
      - alert: TrafficMonitorPollsMissed
        expr: |
          sum by (namespace, cdn, instance, poller) (rate(tm_polls_missed_total{reason!="failing"}[5m]))
            / sum by (namespace, cdn, instance, poller) (rate(tm_polls_due_total[5m])) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} misses {{ $value | humanizePercentage }} of its polls."
          description: >-
            The monitor skips {{ $labels.poller }} polls because caches take longer than the polling interval to answer,
            or because its process was blocked.
          runbook: docs/runbooks/TrafficMonitorPollsMissed.md
          web_ui: "#caches?sort=healthMs&order=down"

      - alert: TrafficMonitorIpFamilyLost
        expr: |
          max by (namespace, cdn, monitor_group, family) (
            tm_ip_family_lost
            and on (namespace, instance) tm_answers_routers == 1
          ) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Monitors of CDN {{ $labels.cdn }} reach no cache over {{ $labels.family }}.
          description: >-
            Routers give clients no {{ $labels.family }} addresses of these caches. Give the monitors a route, or set the
            polling protocol to {{ if eq $labels.family "ipv6" }}ipv4forboth{{ else }}ipv6forboth{{ end }}.
          runbook: docs/runbooks/TrafficMonitorIpFamilyLost.md
          web_ui: "#caches"
