rule_files: [../../../helm/traffic-monitor/rules/polling.yaml]
evaluation_interval: 30s

tests:
  - name: polls begin late, and are on time again
    interval: 1m
    input_series:
      - series: tm_poll_lateness_seconds_bucket{cdn="cdn1", instance="tm-1", poller="health", le="0.01"}
        values: "0+600x9 5400+300x19 11100+600x30"
      - series: tm_poll_lateness_seconds_bucket{cdn="cdn1", instance="tm-1", poller="health", le="1"}
        values: "0+600x9 5400+300x19 11100+600x30"
      - series: tm_poll_lateness_seconds_bucket{cdn="cdn1", instance="tm-1", poller="health", le="2"}
        values: "0+600x9 5400+600x19 16800+600x30"
      - series: tm_poll_lateness_seconds_bucket{cdn="cdn1", instance="tm-1", poller="health", le="+Inf"}
        values: "0+600x9 5400+600x19 16800+600x30"
    alert_rule_test:
      - { eval_time: 9m, alertname: TrafficMonitorPollsLate, exp_alerts: [] }
      - eval_time: 25m
        alertname: TrafficMonitorPollsLate
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1, poller: health }
            exp_annotations:
              summary: Polls of tm-1 begin late.
              description: >-
                One in a hundred health polls of tm-1 begins more than 1.98s late. Cache failures are detected late.
              runbook: docs/runbooks/TrafficMonitorPollsLate.md
      - { eval_time: 45m, alertname: TrafficMonitorPollsLate, exp_alerts: [] }

  - name: polls are missed, and then are not
    interval: 1m
    input_series:
      - series: tm_polls_due_total{cdn="cdn1", instance="tm-1", poller="stat"}
        values: "0+600x80"
      - series: tm_polls_missed_total{cdn="cdn1", instance="tm-1", poller="stat", reason="slow"}
        values: "0x9 0+60x29 1740x30"
      # A tenth of the caches is switched off: each misses two of three turns, for as long as that lasts.
      - series: tm_polls_due_total{cdn="cdn1", instance="tm-2", poller="health"}
        values: "0+600x80"
      - series: tm_polls_missed_total{cdn="cdn1", instance="tm-2", poller="health", reason="failing"}
        values: "0+40x80"
    alert_rule_test:
      - { eval_time: 9m, alertname: TrafficMonitorPollsMissed, exp_alerts: [] }
      - eval_time: 30m
        alertname: TrafficMonitorPollsMissed
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1, poller: stat }
            exp_annotations:
              summary: tm-1 misses 10% of its polls.
              description: >-
                The monitor skips stat polls because caches take longer than the polling interval to answer, or because
                its process was blocked.
              runbook: docs/runbooks/TrafficMonitorPollsMissed.md
              web_ui: "#caches?sort=healthMs&order=down"
      - { eval_time: 55m, alertname: TrafficMonitorPollsMissed, exp_alerts: [] }

  - name: two monitors lack IPv6 until they get a route, and one has lost IPv4 only briefly
    interval: 1m
    input_series:
      - series: tm_ip_family_lost{cdn="cdn1", monitor_group="emea", instance="tm-1", family="ipv6"}
        values: "1x20 0x20"
      - series: tm_ip_family_lost{cdn="cdn1", monitor_group="emea", instance="tm-2", family="ipv6"}
        values: "1x20 0x20"
      - series: tm_ip_family_lost{cdn="cdn1", monitor_group="apac", instance="tm-3", family="ipv4"}
        values: "0x7 1x2 0x30"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "1x40" }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorIpFamilyLost, exp_alerts: [] }
      - eval_time: 10m
        alertname: TrafficMonitorIpFamilyLost
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, monitor_group: emea, family: ipv6 }
            exp_annotations:
              summary: Monitors of CDN cdn1 reach no cache over ipv6.
              description: >-
                Routers give clients no ipv6 addresses of these caches. Give the monitors a route, or set the polling
                protocol to ipv4forboth.
              runbook: docs/runbooks/TrafficMonitorIpFamilyLost.md
              web_ui: "#caches"
      - { eval_time: 25m, alertname: TrafficMonitorIpFamilyLost, exp_alerts: [] }
