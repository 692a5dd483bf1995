# Alerts on the monitors themselves.
groups:
  - name: traffic-monitor-monitors
    rules:
      # Looks back one day, because a monitor that is gone reports no metrics.
      - alert: TrafficMonitorsDown
        expr: |
          group by (namespace, cdn) (last_over_time(tm_ready[1d]))
            unless on (namespace, cdn) tm_answers_routers == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            No monitor of CDN {{ $labels.cdn }}{{ with $labels.namespace }} in namespace {{ . }}{{ end }} gives routers current states.
          description: >-
            Every monitor is gone, not ready, cut off, or without its quorum. Routers use the last answer, and still send
            clients to caches that fail now.
          runbook: docs/runbooks/TrafficMonitorsDown.md

      # A router asks every 2 s: 43,200 times a day. Fewer than 3,600 requests in a day do not come from routers.
      # DNS servers that ask /api/cache-health count as routers, with a query too.
      # Routers may use a site that this Prometheus does not scrape: then TrafficMonitorSiteNotAsked fires instead.
      - alert: TrafficMonitorsNotAsked
        expr: |
          sum by (namespace, cdn) (rate(tm_requests_total{route=~"/publish/CrStates|/api/cache-health.?"}[5m])) < 0.1
            and sum by (namespace, cdn) (increase(tm_requests_total{route=~"/publish/CrStates|/api/cache-health.?"}[1d])) > 3600
            and on (namespace, cdn) tm_answers_routers == 1
            unless on (namespace, cdn) (
              tm_site_silent unless on (namespace, cdn, other_site)
                label_replace(tm_site_listed, "other_site", "$1", "site", "(.*)")
            )
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Routers have stopped polling the monitors of CDN {{ $labels.cdn }}.
          description: >-
            Monitors are ready, but for five minutes no router has requested verdicts. Routers use the last answer, and
            still send clients to caches that fail now.
          runbook: docs/runbooks/TrafficMonitorsNotAsked.md

      # A warning, because routers ask the other monitors. If all lose the quorum, TrafficMonitorsDown fires.
      - alert: TrafficMonitorQuorumLost
        expr: tm_quorum == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has lost the quorum of its peers."
          description: >-
            Fewer peers answer than peer_optimistic_quorum_min requires, so {{ $labels.instance }} answers 503 to
            CrStates.
          runbook: docs/runbooks/TrafficMonitorQuorumLost.md
          web_ui: "#groups"

      - alert: TrafficMonitorPeersUnreachable
        expr: tm_peers - tm_peers_available > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} of its peers."
          description: "{{ $labels.instance }} ignores the verdicts of these peers."
          runbook: docs/runbooks/TrafficMonitorPeersUnreachable.md
          web_ui: "#groups"

      - alert: TrafficMonitorGateClosed
        expr: tm_gate_open == 0 unless on (namespace, instance) tm_cut_off == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not serve data."
          description: >-
            Since starting, {{ $labels.instance }} has not had a verdict on every cache, so it answers 503 to data
            routes.
          runbook: docs/runbooks/TrafficMonitorGateClosed.md
          web_ui: "#groups"

      - alert: TrafficMonitorCutOff
        expr: tm_cut_off == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Too few caches answer {{ $labels.instance }}.
          description: >-
            Either most caches of CDN {{ $labels.cdn }} are down, or {{ $labels.instance }} is cut off from them. Routers
            get 503 or the last known states.
          runbook: docs/runbooks/TrafficMonitorCutOff.md
          web_ui: "#groups"

      - alert: TrafficMonitorCannotSend
        expr: |
          sum by (namespace, cdn, instance, pod, reason) (
            rate(tm_poll_failures_total{reason=~"out_of_files|no_socket|no_route"}[5m])
          ) > 0
        for: 6m
        labels:
          severity: warning
        annotations:
          summary: Polls cannot leave the host of {{ $labels.instance }}.
          description: >-
            They fail with {{ $labels.reason }}, so {{ $labels.instance }} cannot see these caches fail. Its log says what
            to check.
          runbook: docs/runbooks/TrafficMonitorCannotSend.md
          web_ui: "#groups"

      # Also fires while the monitor is down: after some restarts kubelet waits five minutes before the next one.
      - alert: TrafficMonitorRestarting
        expr: |
          (
            changes(process_start_time_seconds[1h]) and on (namespace, instance) last_over_time(tm_build_info[1h])
          ) > 2
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times within an hour."
          description: Each start costs two polling intervals in which this monitor answers 503.
          runbook: docs/runbooks/TrafficMonitorRestarting.md
          web_ui: "#groups"

      - alert: TrafficMonitorDiskWriteFailing
        expr: tm_disk_write_failing == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot write to its disk."
          description: After a restart, it would have outdated backup files and a gap in its history.
          runbook: docs/runbooks/TrafficMonitorDiskWriteFailing.md

      # Keeps firing after the expiry.
      - alert: TrafficMonitorCertificateExpiring
        expr: tm_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            The {{ $labels.certificate }} certificate of {{ $labels.instance }}
            {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.
          description: Renew it or its CA. Connections that need it fail after the expiry.
          runbook: docs/runbooks/TrafficMonitorCertificateExpiring.md
          web_ui: "#groups"

      # The real age of a backup copy is unknown: the metric counts from the monitor's start until Traffic Ops confirms
      # the copy. If no monitor reaches Traffic Ops, TrafficMonitorTrafficOpsUnreachable fires instead.
      - alert: TrafficMonitorSnapshotStale
        expr: |
          (
            tm_snapshot_age_seconds > 600
              or tm_snapshot_age_seconds and on (namespace, instance) tm_snapshot_from_backup == 1
          ) unless on (namespace, cdn) max by (namespace, cdn) (tm_traffic_ops_reachable) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The snapshot of {{ $labels.instance }} has not been confirmed for {{ $value | humanizeDuration }}.
          description: >-
            Since then, or since {{ $labels.instance }} has started, Traffic Ops or the CDN file has had no usable
            snapshot. Polling continues with the last one; changes do not arrive.
          runbook: docs/runbooks/TrafficMonitorSnapshotStale.md
          web_ui: "#events?only=causes"

      # Fires immediately: a snapshot with missing caches is applied after five minutes, and needs a check before that.
      - alert: TrafficMonitorSnapshotHeldBack
        expr: |
          max by (namespace, cdn) (tm_snapshot_held_back_caches) > 0
            or max by (namespace, cdn) (tm_operator_snapshot_held_back_caches) > 0
        labels:
          severity: critical
        annotations:
          summary: The new snapshot of CDN {{ $labels.cdn }} would take {{ $value }} caches down and is held back.
          description: >-
            The snapshot drops many caches, or what monitors need to poll them. The logs and the web UI say which. If
            they name a time, routers lose these caches then. Until then only cache statuses can be changed.
          runbook: docs/runbooks/TrafficMonitorSnapshotHeldBack.md
          web_ui: "#events?only=causes"

      - alert: TrafficMonitorCdnFilesDiffer
        expr: max by (namespace, cdn) (tm_snapshot_differing_files) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The monitors of CDN {{ $labels.cdn }} have different CDN files.
          description: >-
            Each monitor uses its own copy, so their verdicts may differ. The logs and the web UI name the monitors.
          runbook: docs/runbooks/TrafficMonitorCdnFilesDiffer.md
          web_ui: "#events?only=causes"

      - alert: TrafficMonitorTrafficOpsUnreachable
        expr: max by (namespace, cdn) (tm_traffic_ops_reachable) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No monitor of CDN {{ $labels.cdn }} reaches Traffic Ops.
          description: Polling continues with the last snapshot; changes in Traffic Ops do not arrive.
          runbook: docs/runbooks/TrafficMonitorTrafficOpsUnreachable.md
          web_ui: "#events?only=causes"
