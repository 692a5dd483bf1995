rule_files: [../../../helm/traffic-monitor/rules/availability.yaml]
evaluation_interval: 30s

tests:
  - name: each delivery service that all serving monitors see down has its own alert
    interval: 1m
    input_series:
      - { series: 'tm_delivery_services_down{cdn="cdn1", instance="tm-1"}', values: "0x2 3x6 0x10" }
      - series: tm_delivery_service_down{cdn="cdn1", instance="tm-1", delivery_service="images"}
        values: "_x3 1x6 stale"
      - series: tm_delivery_service_down{cdn="cdn1", instance="tm-1", delivery_service="video"}
        values: "_x3 1x6 stale"
      # The other monitor sees it available.
      - series: tm_delivery_service_down{cdn="cdn1", instance="tm-1", delivery_service="api"}
        values: "_x3 1x6 stale"
      - { series: 'tm_delivery_services_down{cdn="cdn1", instance="tm-2"}', values: "0x2 2x6 0x10" }
      - series: tm_delivery_service_down{cdn="cdn1", instance="tm-2", delivery_service="images"}
        values: "_x3 1x6 stale"
      - series: tm_delivery_service_down{cdn="cdn1", instance="tm-2", delivery_service="video"}
        values: "_x3 1x6 stale"
      # Starting: it must neither raise nor hide an alert.
      - { series: 'tm_delivery_services_down{cdn="cdn1", instance="tm-3"}', values: "1x20" }
      - {
          series: 'tm_delivery_service_down{cdn="cdn1", instance="tm-3", delivery_service="api"}',
          values: "1x20",
        }
      # Cut off, with the last verdicts from before.
      - { series: 'tm_delivery_services_down{cdn="cdn1", instance="tm-4"}', values: "0x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "0x20" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-4"}', values: "0x20" }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorDeliveryServicesDown, exp_alerts: [] }
      - eval_time: 6m
        alertname: TrafficMonitorDeliveryServicesDown
        exp_alerts:
          - &images
            exp_labels: { severity: critical, cdn: cdn1, delivery_service: images }
            exp_annotations:
              summary: Delivery service images of CDN cdn1 is not available.
              description: Routers send its traffic to the bypass, or refuse it.
              runbook: docs/runbooks/TrafficMonitorDeliveryServicesDown.md
              web_ui: "#caches?ds=images"
          - exp_labels: { severity: critical, cdn: cdn1, delivery_service: video }
            exp_annotations:
              summary: Delivery service video of CDN cdn1 is not available.
              description: Routers send its traffic to the bypass, or refuse it.
              runbook: docs/runbooks/TrafficMonitorDeliveryServicesDown.md
              web_ui: "#caches?ds=video"
      - { eval_time: 11m, alertname: TrafficMonitorDeliveryServicesDown, exp_alerts: [] }

  - name: one serving monitor sees all delivery services available
    interval: 1m
    input_series:
      - { series: 'tm_delivery_services_down{cdn="cdn1", instance="tm-1"}', values: "1x10" }
      - {
          series: 'tm_delivery_service_down{cdn="cdn1", instance="tm-1", delivery_service="images"}',
          values: "1x10",
        }
      - { series: 'tm_delivery_services_down{cdn="cdn1", instance="tm-2"}', values: "0x10" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x10" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x10" }
    alert_rule_test:
      - { eval_time: 8m, alertname: TrafficMonitorDeliveryServicesDown, exp_alerts: [] }

  - name: more are down than a monitor names, first for a minute and then for longer
    interval: 1m
    input_series:
      - { series: 'tm_delivery_services_down{cdn="cdn1", instance="tm-1"}', values: "1x3 700 1x4 700x5" }
      - {
          series: 'tm_delivery_service_down{cdn="cdn1", instance="tm-1", delivery_service="images"}',
          values: "1x15",
        }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x15" }
    alert_rule_test:
      - eval_time: 7m
        alertname: TrafficMonitorDeliveryServicesDown
        exp_alerts:
          - *images
      - eval_time: 13m
        alertname: TrafficMonitorDeliveryServicesDown
        exp_alerts:
          - *images
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: 700 delivery services of CDN cdn1 are not available.
              description: Routers send their traffic to the bypass, or refuse it.
              runbook: docs/runbooks/TrafficMonitorDeliveryServicesDown.md
              web_ui: "#services"
