rule_files:
  - ../../../helm/traffic-monitor/rules/sites.yaml
  - ../../../helm/traffic-monitor/rules/groups.yaml
  - ../../../helm/traffic-monitor/rules/monitors.yaml
evaluation_interval: 1m

tests:
  - name: a site is lost and returns; only the local group of the same name has the alert for groups
    interval: 1m
    input_series:
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x26" }
      - series: tm_site_reachable{cdn="cdn1", instance="tm-1", site="london", other_site="tokyo"}
        values: "1x4 0x10 1x10"
      - series: tm_site_reachable{cdn="cdn1", instance="tm-2", site="london", other_site="tokyo"}
        values: "1x4 0x10 1x10"
      - series: tm_site_certificate_rejected{cdn="cdn1", instance="tm-1", site="london", other_site="tokyo"}
        values: "0x26"
      - { series: 'tm_site_certificate_valid{cdn="cdn1", instance="tm-1", site="london"}', values: "1x26" }
      - {
          series: 'tm_group_reachable{cdn="cdn1", instance="tm-1", group="tokyo (site)"}',
          values: "1x4 0x10 1x10",
        }
      - { series: 'tm_group_is_site{cdn="cdn1", instance="tm-1", group="tokyo (site)"}', values: "1x26" }
      - { series: 'tm_group_reachable{cdn="cdn1", instance="tm-1", group="tokyo"}', values: "1x4 0x10 1x10" }
    alert_rule_test:
      - { eval_time: 7m, alertname: TrafficMonitorSiteUnreachable, exp_alerts: [] }
      - eval_time: 13m
        alertname: TrafficMonitorSiteUnreachable
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, site: london, other_site: tokyo }
            exp_annotations:
              summary: Site london of CDN cdn1 cannot reach site tokyo.
              description: >-
                2 monitors get no response from it. Unless a third site passes its reports on, the nearest sites poll
                its cachegroups.
              runbook: docs/runbooks/TrafficMonitorSiteUnreachable.md
              web_ui: "#groups"
      - eval_time: 13m
        alertname: TrafficMonitorGroupUnreachable
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: tokyo }
            exp_annotations:
              summary: 1 monitors of CDN cdn1 cannot reach group tokyo.
              description: They report old states of its caches, or poll these caches themselves.
              runbook: docs/runbooks/TrafficMonitorGroupUnreachable.md
              web_ui: "#groups"
      - { eval_time: 13m, alertname: TrafficMonitorSiteCertificateRejected, exp_alerts: [] }
      - { eval_time: 17m, alertname: TrafficMonitorSiteUnreachable, exp_alerts: [] }

  - name: a rejected certificate is no partition, even if only one monitor sees the cause, and not every time
    interval: 1m
    input_series:
      - series: tm_site_reachable{cdn="cdn1", instance="tm-1", site="london", other_site="tokyo"}
        values: "1x4 0x10 1x10"
      - series: tm_site_reachable{cdn="cdn1", instance="tm-2", site="london", other_site="tokyo"}
        values: "1x4 0x10 1x10"
      - series: tm_site_certificate_rejected{cdn="cdn1", instance="tm-1", site="london", other_site="tokyo"}
        values: "0x4 1 0 1 0 1 0 1 0 1 0 1 0x10"
      - { series: 'tm_site_certificate_valid{cdn="cdn1", instance="tm-1", site="london"}', values: "1x26" }
    alert_rule_test:
      - { eval_time: 7m, alertname: TrafficMonitorSiteCertificateRejected, exp_alerts: [] }
      - eval_time: 12m
        alertname: TrafficMonitorSiteCertificateRejected
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, site: london, other_site: tokyo }
            exp_annotations:
              summary: A certificate is rejected between sites london and tokyo.
              description: &rejected >-
                It is expired, untrusted or for another name. Sites of CDN cdn1 that cannot exchange reports poll each
                other's cachegroups.
              runbook: docs/runbooks/TrafficMonitorSiteCertificateRejected.md
              web_ui: "#groups"
      - { eval_time: 12m, alertname: TrafficMonitorSiteUnreachable, exp_alerts: [] }
      - { eval_time: 19m, alertname: TrafficMonitorSiteCertificateRejected, exp_alerts: [] }

  - name: a site's own certificate expires, which fires one alert, and is renewed
    interval: 1m
    input_series:
      - series: tm_site_certificate_expiry_timestamp_seconds{cdn="cdn1", instance="tm-1", site="london"}
        values: "300x20 9000000x10"
      - {
          series: 'tm_site_certificate_valid{cdn="cdn1", instance="tm-1", site="london"}',
          values: "1x4 0x15 1x10",
        }
      - series: tm_site_certificate_rejected{cdn="cdn1", instance="tm-1", site="london", other_site="tokyo"}
        values: "0x4 1x15 0x10"
      - series: tm_site_reachable{cdn="cdn1", instance="tm-1", site="london", other_site="tokyo"}
        values: "1x4 0x15 1x10"
      - series: tm_site_reachable{cdn="cdn1", instance="tm-1", site="london", other_site="denver"}
        values: "1x4 0x15 1x10"
    alert_rule_test:
      - eval_time: 15m
        alertname: TrafficMonitorSiteCertificateRejected
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, site: london }
            exp_annotations:
              summary: The certificate of site london is not valid.
              description: *rejected
              runbook: docs/runbooks/TrafficMonitorSiteCertificateRejected.md
              web_ui: "#groups"
      - { eval_time: 15m, alertname: TrafficMonitorSiteUnreachable, exp_alerts: [] }
      - { eval_time: 15m, alertname: TrafficMonitorSiteCertificateExpiring, exp_alerts: [] }
      - { eval_time: 25m, alertname: TrafficMonitorSiteCertificateRejected, exp_alerts: [] }

  - name: a certificate gets within two weeks of its expiry, and one monitor loads the new one late
    interval: 1m
    input_series:
      # 14 days and 5 minutes.
      - series: tm_site_certificate_expiry_timestamp_seconds{cdn="cdn1", instance="tm-1", site="london"}
        values: "1209900x10 9000000x20"
      - series: tm_site_certificate_expiry_timestamp_seconds{cdn="cdn1", instance="tm-2", site="london"}
        values: "1209900x22 9000000x8"
    alert_rule_test:
      - { eval_time: 14m, alertname: TrafficMonitorSiteCertificateExpiring, exp_alerts: [] }
      - eval_time: 20m
        alertname: TrafficMonitorSiteCertificateExpiring
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, site: london }
            exp_annotations:
              summary: The certificate of site london expires in 13d 23h 45m 0s.
              description: Renew it or its CA, or the other sites of CDN cdn1 will reject this site.
              runbook: docs/runbooks/TrafficMonitorSiteCertificateExpiring.md
              web_ui: "#groups"
      - { eval_time: 25m, alertname: TrafficMonitorSiteCertificateExpiring, exp_alerts: [] }

  - name: one site disagrees for long, another only until its next snapshot
    interval: 1m
    input_series:
      - series: tm_site_disagrees{cdn="cdn1", instance="tm-1", site="london", other_site="tokyo"}
        values: "0x4 1x20 0x5"
      - series: tm_site_disagrees{cdn="cdn1", instance="tm-1", site="london", other_site="denver"}
        values: "0x14 1x8 0x7"
    alert_rule_test:
      - { eval_time: 18m, alertname: TrafficMonitorSitesDisagree, exp_alerts: [] }
      - eval_time: 22m
        alertname: TrafficMonitorSitesDisagree
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, site: london, other_site: tokyo }
            exp_annotations:
              summary: Sites london and tokyo split CDN cdn1 differently.
              description: They probably have different snapshots. Some caches may be polled twice, or from far away.
              runbook: docs/runbooks/TrafficMonitorSitesDisagree.md
              web_ui: "#groups"
      - { eval_time: 28m, alertname: TrafficMonitorSitesDisagree, exp_alerts: [] }

  - name: routers leave a site, which pages only if Prometheus scrapes all sites, as it does for cdn2
    interval: 1m
    input_series:
      - series: tm_requests_total{cdn="cdn1", instance="tm-1", route="/publish/CrStates", code="200"}
        values: &requests "0+1000x5 5000x15 6000+1000x10"
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x32" }
      - { series: 'tm_site_listed{cdn="cdn1", instance="tm-1", site="london"}', values: "1x32" }
      - {
          series: 'tm_site_silent{cdn="cdn1", instance="tm-1", site="london", other_site="tokyo"}',
          values: "0x32",
        }
      - series: tm_requests_total{cdn="cdn2", instance="tm-2", route="/publish/CrStates", code="200"}
        values: *requests
      - { series: 'tm_answers_routers{cdn="cdn2", instance="tm-2"}', values: "1x32" }
      - { series: 'tm_site_listed{cdn="cdn2", instance="tm-2", site="london"}', values: "1x32" }
      - {
          series: 'tm_site_silent{cdn="cdn2", instance="tm-2", site="london", other_site="tokyo"}',
          values: "0x32",
        }
      - { series: 'tm_site_listed{cdn="cdn2", instance="tm-3", site="tokyo"}', values: "1x32" }
      - {
          series: 'tm_site_silent{cdn="cdn2", instance="tm-3", site="tokyo", other_site="london"}',
          values: "0x32",
        }
    alert_rule_test:
      - { eval_time: 12m, alertname: TrafficMonitorSiteNotAsked, exp_alerts: [] }
      - eval_time: 19m
        alertname: TrafficMonitorSiteNotAsked
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, site: london }
            exp_annotations:
              summary: Routers have stopped polling site london of CDN cdn1.
              description: Its monitors are ready. Check that the routers use another site.
              runbook: docs/runbooks/TrafficMonitorSiteNotAsked.md
      - eval_time: 19m
        alertname: TrafficMonitorsNotAsked
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn2 }
            exp_annotations:
              summary: Routers have stopped polling the monitors of CDN cdn2.
              description: >-
                Monitors are ready, but for five minutes no router has requested verdicts. Routers use the last answer,
                and still send clients to caches that fail now.
              runbook: docs/runbooks/TrafficMonitorsNotAsked.md
      - { eval_time: 26m, alertname: TrafficMonitorSiteNotAsked, exp_alerts: [] }
