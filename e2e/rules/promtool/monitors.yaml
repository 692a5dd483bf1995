rule_files: [../../../helm/traffic-monitor/rules/monitors.yaml]
evaluation_interval: 30s

tests:
  - name: the monitors of a CDN go one by one, and one comes back
    interval: 1m
    input_series:
      - { series: 'tm_ready{cdn="cdn1", instance="tm-1"}', values: "1x5 stale _x20 1x30" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x5 stale _x20 1x30" }
      - { series: 'tm_ready{cdn="cdn1", instance="tm-2"}', values: "1x10 stale" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x10 stale" }
      # One is not ready for a while, and the other refuses routers for good.
      - { series: 'tm_ready{cdn="cdn2", instance="tm-3"}', values: "1x10 0x17 1x30" }
      - { series: 'tm_answers_routers{cdn="cdn2", instance="tm-3"}', values: "1x10 0x17 1x30" }
      - { series: 'tm_answers_routers{cdn="cdn2", instance="tm-4"}', values: "1x10 0x50" }
      # This CDN is healthy all the time.
      - { series: 'tm_ready{cdn="cdn3", instance="tm-5"}', values: "1x60" }
      - { series: 'tm_answers_routers{cdn="cdn3", instance="tm-5"}', values: "1x60" }
    alert_rule_test:
      - { eval_time: 10m, alertname: TrafficMonitorsDown, exp_alerts: [] }
      - eval_time: 20m
        alertname: TrafficMonitorsDown
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: No monitor of CDN cdn1 gives routers current states.
              description: &down >-
                Every monitor is gone, not ready, cut off, or without its quorum. Routers use the last answer, and still send
                clients to caches that fail now.
              runbook: &down-page docs/runbooks/TrafficMonitorsDown.md
          - exp_labels: { severity: critical, cdn: cdn2 }
            exp_annotations:
              summary: No monitor of CDN cdn2 gives routers current states.
              description: *down
              runbook: *down-page
      - { eval_time: 35m, alertname: TrafficMonitorsDown, exp_alerts: [] }

  - name: the monitors that routers ask are gone, and a trial of the same CDN in another namespace is healthy
    interval: 1m
    input_series:
      - {
          series: 'tm_ready{namespace="live", cdn="cdn1", instance="tm-emea-0"}',
          values: "1x5 stale _x20 1x10",
        }
      - {
          series: 'tm_answers_routers{namespace="live", cdn="cdn1", instance="tm-emea-0"}',
          values: "1x5 stale _x20 1x10",
        }
      - { series: 'tm_ready{namespace="trial", cdn="cdn1", instance="tm-emea-0"}', values: "1x40" }
      - { series: 'tm_answers_routers{namespace="trial", cdn="cdn1", instance="tm-emea-0"}', values: "1x40" }
    alert_rule_test:
      - { eval_time: 5m, alertname: TrafficMonitorsDown, exp_alerts: [] }
      - eval_time: 15m
        alertname: TrafficMonitorsDown
        exp_alerts:
          - exp_labels: { severity: critical, namespace: live, cdn: cdn1 }
            exp_annotations:
              summary: No monitor of CDN cdn1 in namespace live gives routers current states.
              description: *down
              runbook: *down-page
      - { eval_time: 30m, alertname: TrafficMonitorsDown, exp_alerts: [] }

  - name: a rolling update of the only monitor
    interval: 15s
    input_series:
      - { series: 'tm_ready{cdn="cdn1", instance="tm-1"}', values: "1x20 0 stale _x2 0x1 1x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x21 stale _x2 0x1 1x40" }
    alert_rule_test:
      - { eval_time: 5m30s, alertname: TrafficMonitorsDown, exp_alerts: [] }
      - { eval_time: 6m, alertname: TrafficMonitorsDown, exp_alerts: [] }
      - { eval_time: 6m30s, alertname: TrafficMonitorsDown, exp_alerts: [] }
      - { eval_time: 7m, alertname: TrafficMonitorsDown, exp_alerts: [] }
      - { eval_time: 10m, alertname: TrafficMonitorsDown, exp_alerts: [] }

  - name: routers stop reaching the monitors, then reach them again
    interval: 1m
    input_series:
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x90" }
      - {
          series: 'tm_requests_total{cdn="cdn1", instance="tm-1", route="/publish/CrStates", code="200"}',
          values: "0+120x30 3600x30 3720+120x30",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x90" }
      - {
          series: 'tm_requests_total{cdn="cdn1", instance="tm-2", route="/publish/CrStates", code="200"}',
          values: "0+120x28 3360x32 3480+120x30",
        }
      # Monitors keep polling each other.
      - series: tm_requests_total{cdn="cdn1", instance="tm-1", route="/publish/CrStates?", code="200"}
        values: "0+60x90"
      # No router uses these yet; there are only occasional manual requests.
      - { series: 'tm_answers_routers{cdn="cdn2", instance="tm-3"}', values: "1x90" }
      - {
          series: 'tm_requests_total{cdn="cdn2", instance="tm-3", route="/publish/CrStates", code="200"}',
          values: "0x20 3x70",
        }
      # None serves: that is another alert.
      - { series: 'tm_answers_routers{cdn="cdn3", instance="tm-4"}', values: "1x30 0x60" }
      - {
          series: 'tm_requests_total{cdn="cdn3", instance="tm-4", route="/publish/CrStates", code="200"}',
          values: "0+240x30 7200x60",
        }
    alert_rule_test:
      - { eval_time: 30m, alertname: TrafficMonitorsNotAsked, exp_alerts: [] }
      - eval_time: 50m
        alertname: TrafficMonitorsNotAsked
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: Routers have stopped polling the monitors of CDN cdn1.
              description: >-
                Monitors are ready, but for five minutes no router has requested verdicts. Routers use the last answer,
                and still send clients to caches that fail now.
              runbook: docs/runbooks/TrafficMonitorsNotAsked.md
      - { eval_time: 75m, alertname: TrafficMonitorsNotAsked, exp_alerts: [] }

  - name: DNS servers stop asking, and resume
    interval: 1m
    input_series:
      - series: tm_answers_routers{cdn="cdn1", instance="tm-1"}
        values: "1x90"
      - series: tm_requests_total{cdn="cdn1", instance="tm-1", route="/api/cache-health", code="200"}
        values: "0+120x20 2400x70"
      - series: tm_requests_total{cdn="cdn1", instance="tm-1", route="/api/cache-health?", code="503"}
        values: "0+120x30 3600x29 3720+120x29"
    alert_rule_test:
      - { eval_time: 30m, alertname: TrafficMonitorsNotAsked, exp_alerts: [] }
      - eval_time: 50m
        alertname: TrafficMonitorsNotAsked
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: Routers have stopped polling the monitors of CDN cdn1.
              description: >-
                Monitors are ready, but for five minutes no router has requested verdicts. Routers use the last answer,
                and still send clients to caches that fail now.
              runbook: docs/runbooks/TrafficMonitorsNotAsked.md
      - { eval_time: 75m, alertname: TrafficMonitorsNotAsked, exp_alerts: [] }

  - name: the quorum is lost and restored
    interval: 1m
    input_series:
      - { series: 'tm_quorum{cdn="cdn1", instance="tm-1"}', values: "1x4 0x5 1x10" }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorQuorumLost, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrafficMonitorQuorumLost
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: tm-1 has lost the quorum of its peers.
              description: >-
                Fewer peers answer than peer_optimistic_quorum_min requires, so tm-1 answers 503 to CrStates.
              runbook: docs/runbooks/TrafficMonitorQuorumLost.md
              web_ui: "#groups"
      - { eval_time: 15m, alertname: TrafficMonitorQuorumLost, exp_alerts: [] }

  - name: one host cannot send for long, and another for a moment
    interval: 1m
    input_series:
      - {
          series: 'tm_poll_failures_total{cdn="cdn1", instance="tm-1", poller="health", reason="no_socket"}',
          values: "0+20x10 200x10",
        }
      - {
          series: 'tm_poll_failures_total{cdn="cdn1", instance="tm-1", poller="health", reason="timeout"}',
          values: "0+20x20",
        }
      - {
          series: 'tm_poll_failures_total{cdn="cdn1", instance="tm-2", poller="health", reason="no_route"}',
          values: "0x3 5x17",
        }
    alert_rule_test:
      - { eval_time: 5m, alertname: TrafficMonitorCannotSend, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrafficMonitorCannotSend
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1, reason: no_socket }
            exp_annotations:
              summary: Polls cannot leave the host of tm-1.
              description: They fail with no_socket, so tm-1 cannot see these caches fail. Its log says what to check.
              runbook: docs/runbooks/TrafficMonitorCannotSend.md
              web_ui: "#groups"
      - { eval_time: 18m, alertname: TrafficMonitorCannotSend, exp_alerts: [] }

  - name: two peers are unreachable, then back
    interval: 1m
    input_series:
      - { series: 'tm_peers{cdn="cdn1", instance="tm-1"}', values: "3x30" }
      - { series: 'tm_peers_available{cdn="cdn1", instance="tm-1"}', values: "3x4 1x10 3x15" }
    alert_rule_test:
      - { eval_time: 8m, alertname: TrafficMonitorPeersUnreachable, exp_alerts: [] }
      - eval_time: 12m
        alertname: TrafficMonitorPeersUnreachable
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: tm-1 cannot reach 2 of its peers.
              description: tm-1 ignores the verdicts of these peers.
              runbook: docs/runbooks/TrafficMonitorPeersUnreachable.md
              web_ui: "#groups"
      - { eval_time: 20m, alertname: TrafficMonitorPeersUnreachable, exp_alerts: [] }

  - name: a monitor stays not ready, then becomes ready
    interval: 1m
    input_series:
      - { series: 'tm_gate_open{cdn="cdn1", instance="tm-1"}', values: "0x10 1x10" }
      - { series: 'tm_gate_open{cdn="cdn1", instance="tm-2"}', values: "0x1 1x19" }
    alert_rule_test:
      - { eval_time: 3m, alertname: TrafficMonitorGateClosed, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrafficMonitorGateClosed
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: tm-1 does not serve data.
              description: >-
                Since starting, tm-1 has not had a verdict on every cache, so it answers 503 to data routes.
              runbook: docs/runbooks/TrafficMonitorGateClosed.md
              web_ui: "#groups"
      - { eval_time: 15m, alertname: TrafficMonitorGateClosed, exp_alerts: [] }

  - name: one monitor is cut off from the caches, then both are, then neither
    interval: 1m
    input_series:
      - { series: 'tm_cut_off{cdn="cdn1", instance="tm-1"}', values: "0x1 1x20 0x10" }
      - { series: 'tm_gate_open{cdn="cdn1", instance="tm-1"}', values: "1x1 0x20 1x10" }
      - { series: 'tm_cut_off{cdn="cdn1", instance="tm-2"}', values: "0x11 1x10 0x10" }
      - { series: 'tm_gate_open{cdn="cdn1", instance="tm-2"}', values: "1x11 0x10 1x10" }
    alert_rule_test:
      - { eval_time: 1m, alertname: TrafficMonitorCutOff, exp_alerts: [] }
      - eval_time: 10m
        alertname: TrafficMonitorCutOff
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: Too few caches answer tm-1.
              description: Either most caches of CDN cdn1 are down, or tm-1 is cut off from them. Routers get 503 or the last known states.
              runbook: docs/runbooks/TrafficMonitorCutOff.md
              web_ui: "#groups"
      - { eval_time: 30m, alertname: TrafficMonitorCutOff, exp_alerts: [] }
      # That alert is about the start.
      - { eval_time: 18m, alertname: TrafficMonitorGateClosed, exp_alerts: [] }

  - name: a monitor restarts again and again, then stays
    interval: 1m
    input_series:
      - { series: 'tm_build_info{instance="tm-1"}', values: "1x100" }
      - { series: 'process_start_time_seconds{instance="tm-1"}', values: "0x9 600x2 780x2 960x2 1140x80" }
      # An unrelated process.
      - { series: 'process_start_time_seconds{instance="db"}', values: "0+60x100" }
    alert_rule_test:
      - { eval_time: 10m, alertname: TrafficMonitorRestarting, exp_alerts: [] }
      - eval_time: 20m
        alertname: TrafficMonitorRestarting
        exp_alerts:
          - exp_labels: { severity: warning, instance: tm-1 }
            exp_annotations:
              summary: tm-1 has restarted 4 times within an hour.
              description: Each start costs two polling intervals in which this monitor answers 503.
              runbook: docs/runbooks/TrafficMonitorRestarting.md
              web_ui: "#groups"
      - { eval_time: 80m, alertname: TrafficMonitorRestarting, exp_alerts: [] }

  - name: a monitor that ends after a minute waits for five until kubelet starts it again
    interval: 1m
    input_series:
      - series: tm_build_info{instance="tm-1"}
        values: >-
          1 stale _x4 1 stale _x4 1 stale _x4 1 stale _x4 1 stale _x4 1 stale _x4 1 stale _x4 1 stale _x4 1 stale _x4
      - series: process_start_time_seconds{instance="tm-1"}
        values: >-
          0 stale _x4 360 stale _x4 720 stale _x4 1080 stale _x4 1440 stale _x4 1800 stale _x4 2160 stale _x4
          2520 stale _x4 2880 stale _x4
    alert_rule_test:
      # It is down at that moment.
      - eval_time: 52m
        alertname: TrafficMonitorRestarting
        exp_alerts:
          - exp_labels: { severity: warning, instance: tm-1 }
            exp_annotations:
              summary: tm-1 has restarted 8 times within an hour.
              description: Each start costs two polling intervals in which this monitor answers 503.
              runbook: docs/runbooks/TrafficMonitorRestarting.md
              web_ui: "#groups"

  - name: a snapshot grows old, then a new one comes
    interval: 1m
    input_series:
      - { series: 'tm_snapshot_age_seconds{cdn="cdn1", instance="tm-1"}', values: "5x4 65+60x19 5x20" }
    alert_rule_test:
      - { eval_time: 12m, alertname: TrafficMonitorSnapshotStale, exp_alerts: [] }
      - eval_time: 21m
        alertname: TrafficMonitorSnapshotStale
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: The snapshot of tm-1 has not been confirmed for 17m 5s.
              description: &stale >-
                Since then, or since tm-1 has started, Traffic Ops or the CDN file has had no usable snapshot. Polling
                continues with the last one; changes do not arrive.
              runbook: &stale-page docs/runbooks/TrafficMonitorSnapshotStale.md
              web_ui: "#events?only=causes"
      - { eval_time: 30m, alertname: TrafficMonitorSnapshotStale, exp_alerts: [] }

  - name: no monitor reaches Traffic Ops, which fires one alert; then only one does not
    interval: 1m
    input_series:
      - { series: 'tm_snapshot_age_seconds{cdn="cdn1", instance="tm-1"}', values: "5+60x60" }
      - { series: 'tm_traffic_ops_reachable{cdn="cdn1", instance="tm-1"}', values: "0x60" }
      - { series: 'tm_snapshot_age_seconds{cdn="cdn1", instance="tm-2"}', values: "5+60x30 5x30" }
      - { series: 'tm_traffic_ops_reachable{cdn="cdn1", instance="tm-2"}', values: "0x30 1x30" }
    alert_rule_test:
      - { eval_time: 25m, alertname: TrafficMonitorSnapshotStale, exp_alerts: [] }
      - eval_time: 40m
        alertname: TrafficMonitorSnapshotStale
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: The snapshot of tm-1 has not been confirmed for 40m 5s.
              description: *stale
              runbook: *stale-page
              web_ui: "#events?only=causes"

  - name: a monitor starts from its backup files while Traffic Ops has only an older snapshot, which is then fixed
    interval: 1m
    input_series:
      - { series: 'tm_snapshot_age_seconds{cdn="cdn1", instance="tm-1"}', values: "5+60x8 5x10" }
      - { series: 'tm_snapshot_from_backup{cdn="cdn1", instance="tm-1"}', values: "1x8 0x10" }
      # As usual: Traffic Ops confirms the copies immediately.
      - { series: 'tm_snapshot_age_seconds{cdn="cdn1", instance="tm-2"}', values: "5x18" }
      - { series: 'tm_snapshot_from_backup{cdn="cdn1", instance="tm-2"}', values: "1 0x17" }
    alert_rule_test:
      - { eval_time: 3m, alertname: TrafficMonitorSnapshotStale, exp_alerts: [] }
      - eval_time: 7m
        alertname: TrafficMonitorSnapshotStale
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: The snapshot of tm-1 has not been confirmed for 7m 5s.
              description: *stale
              runbook: *stale-page
              web_ui: "#events?only=causes"
      - { eval_time: 12m, alertname: TrafficMonitorSnapshotStale, exp_alerts: [] }

  - name: Traffic Ops loses half of the caches, and finds them again
    interval: 1m
    input_series:
      - { series: 'tm_snapshot_held_back_caches{cdn="cdn1", instance="tm-1"}', values: "0x4 33x3 0x10" }
      - { series: 'tm_snapshot_held_back_caches{cdn="cdn1", instance="tm-2"}', values: "0x17" }
      # A CDN whose monitors are not scraped.
      - {
          series: 'tm_operator_snapshot_held_back_caches{cdn="cdn2", instance="op-1"}',
          values: "0x4 12x3 0x10",
        }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorSnapshotHeldBack, exp_alerts: [] }
      - eval_time: 6m
        alertname: TrafficMonitorSnapshotHeldBack
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: The new snapshot of CDN cdn1 would take 33 caches down and is held back.
              description: &held >-
                The snapshot drops many caches, or what monitors need to poll them. The logs and the web UI say which. If
                they name a time, routers lose these caches then. Until then only cache statuses can be changed.
              runbook: &page docs/runbooks/TrafficMonitorSnapshotHeldBack.md
              web_ui: "#events?only=causes"
          - exp_labels: { severity: critical, cdn: cdn2 }
            exp_annotations:
              summary: The new snapshot of CDN cdn2 would take 12 caches down and is held back.
              description: *held
              runbook: *page
              web_ui: "#events?only=causes"
      - { eval_time: 12m, alertname: TrafficMonitorSnapshotHeldBack, exp_alerts: [] }

  - name: an edit of the CDN file reaches all monitors, and a later one does not
    interval: 1m
    input_series:
      - { series: 'tm_snapshot_differing_files{cdn="cdn1", instance="tm-1"}', values: "1x2 0x1 1x7 0x3" }
    alert_rule_test:
      - { eval_time: 6m, alertname: TrafficMonitorCdnFilesDiffer, exp_alerts: [] }
      - eval_time: 11m
        alertname: TrafficMonitorCdnFilesDiffer
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1 }
            exp_annotations:
              summary: The monitors of CDN cdn1 have different CDN files.
              description: >-
                Each monitor uses its own copy, so their verdicts may differ. The logs and the web UI name the monitors.
              runbook: docs/runbooks/TrafficMonitorCdnFilesDiffer.md
              web_ui: "#events?only=causes"
      - { eval_time: 15m, alertname: TrafficMonitorCdnFilesDiffer, exp_alerts: [] }

  - name: Traffic Ops is unreachable for all monitors, then recovers
    interval: 1m
    input_series:
      - { series: 'tm_traffic_ops_reachable{cdn="cdn1", instance="tm-1"}', values: "0x20 1x10" }
      - { series: 'tm_traffic_ops_reachable{cdn="cdn1", instance="tm-2"}', values: "1x9 0x11 1x10" }
    alert_rule_test:
      - { eval_time: 12m, alertname: TrafficMonitorTrafficOpsUnreachable, exp_alerts: [] }
      - eval_time: 17m
        alertname: TrafficMonitorTrafficOpsUnreachable
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1 }
            exp_annotations:
              summary: No monitor of CDN cdn1 reaches Traffic Ops.
              description: Polling continues with the last snapshot; changes in Traffic Ops do not arrive.
              runbook: docs/runbooks/TrafficMonitorTrafficOpsUnreachable.md
              web_ui: "#events?only=causes"
      - { eval_time: 25m, alertname: TrafficMonitorTrafficOpsUnreachable, exp_alerts: [] }

  - name: a monitor's certificate comes close to its end, expires, and is renewed
    interval: 1m
    input_series:
      - series: tm_certificate_expiry_timestamp_seconds{cdn="cdn1", instance="tm-1", certificate="https"}
        values: "1209900x19 1800x19 7776000x10"
      - series: tm_certificate_expiry_timestamp_seconds{cdn="cdn1", instance="tm-1", certificate="traffic_ops"}
        values: "7776000x50"
    alert_rule_test:
      - { eval_time: 14m, alertname: TrafficMonitorCertificateExpiring, exp_alerts: [] }
      - eval_time: 18m
        alertname: TrafficMonitorCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1, certificate: https }
            exp_annotations:
              summary: The https certificate of tm-1 expires in 13d 23h 47m 0s.
              description: Renew it or its CA. Connections that need it fail after the expiry.
              runbook: docs/runbooks/TrafficMonitorCertificateExpiring.md
              web_ui: "#groups"
      - eval_time: 35m
        alertname: TrafficMonitorCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1, certificate: https }
            exp_annotations:
              summary: The https certificate of tm-1 has expired.
              description: Renew it or its CA. Connections that need it fail after the expiry.
              runbook: docs/runbooks/TrafficMonitorCertificateExpiring.md
              web_ui: "#groups"
      - { eval_time: 41m, alertname: TrafficMonitorCertificateExpiring, exp_alerts: [] }

  - name: a disk is full for a while, and another only briefly
    interval: 1m
    input_series:
      - { series: 'tm_disk_write_failing{cdn="cdn1", instance="tm-1"}', values: "0x2 1x14 0x5" }
      - { series: 'tm_disk_write_failing{cdn="cdn1", instance="tm-2"}', values: "0x10 1x6 0x5" }
    alert_rule_test:
      - { eval_time: 10m, alertname: TrafficMonitorDiskWriteFailing, exp_alerts: [] }
      - eval_time: 15m
        alertname: TrafficMonitorDiskWriteFailing
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: tm-1 cannot write to its disk.
              description: After a restart, it would have outdated backup files and a gap in its history.
              runbook: docs/runbooks/TrafficMonitorDiskWriteFailing.md
      - { eval_time: 20m, alertname: TrafficMonitorDiskWriteFailing, exp_alerts: [] }
