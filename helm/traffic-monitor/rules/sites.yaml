# Alerts on sites. The label site is the one that reports, so they work with a Prometheus at each site and with one for
# all. All are warnings: a site that loses the others polls their caches itself.
groups:
  - name: traffic-monitor-sites
    rules:
      # Both this alert and the next look back two minutes, because a rejected handshake can also end as a reset.
      - alert: TrafficMonitorSiteUnreachable
        expr: |
          count by (namespace, cdn, site, other_site) (tm_site_reachable == 0)
            unless on (namespace, cdn, site, other_site) max_over_time(tm_site_certificate_rejected[2m]) == 1
            unless on (namespace, cdn, site) tm_site_certificate_valid == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: Site {{ $labels.site }} of CDN {{ $labels.cdn }} cannot reach site {{ $labels.other_site }}.
          description: >-
            {{ $value }} monitors get no response from it. Unless a third site passes its reports on, the nearest sites
            poll its cachegroups.
          runbook: docs/runbooks/TrafficMonitorSiteUnreachable.md
          web_ui: "#groups"

      # If the site's own certificate is the cause, there is one alert without other_site.
      - alert: TrafficMonitorSiteCertificateRejected
        expr: |
          group by (namespace, cdn, site) (tm_site_certificate_valid == 0)
            or on (namespace, cdn, site)
              group by (namespace, cdn, site, other_site) (max_over_time(tm_site_certificate_rejected[2m]) == 1)
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ with $labels.other_site }}A certificate is rejected between sites {{ $labels.site }} and {{ . }}{{ else
            }}The certificate of site {{ $labels.site }} is not valid{{ end }}.
          description: >-
            It is expired, untrusted or for another name. Sites of CDN {{ $labels.cdn }} that cannot exchange reports
            poll each other's cachegroups.
          runbook: docs/runbooks/TrafficMonitorSiteCertificateRejected.md
          web_ui: "#groups"

      # Once it has expired, TrafficMonitorSiteCertificateRejected fires instead.
      - alert: TrafficMonitorSiteCertificateExpiring
        expr: |
          min by (namespace, cdn, site) (tm_site_certificate_expiry_timestamp_seconds) - time() > 0 < 14 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The certificate of site {{ $labels.site }} expires in {{ $value | humanizeDuration }}.
          description: Renew it or its CA, or the other sites of CDN {{ $labels.cdn }} will reject this site.
          runbook: docs/runbooks/TrafficMonitorSiteCertificateExpiring.md
          web_ui: "#groups"

      # Longer than the five minutes for which a snapshot can be held back.
      - alert: TrafficMonitorSitesDisagree
        expr: max by (namespace, cdn, site, other_site) (tm_site_disagrees) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Sites {{ $labels.site }} and {{ $labels.other_site }} split CDN {{ $labels.cdn }} differently.
          description: They probably have different snapshots. Some caches may be polled twice, or from far away.
          runbook: docs/runbooks/TrafficMonitorSitesDisagree.md
          web_ui: "#groups"

      # TrafficMonitorsNotAsked, for a Prometheus that cannot tell whether the routers have moved to another site.
      - alert: TrafficMonitorSiteNotAsked
        expr: |
          group by (namespace, cdn, site) (
            tm_site_silent unless on (namespace, cdn, other_site)
              label_replace(tm_site_listed, "other_site", "$1", "site", "(.*)")
          ) and on (namespace, cdn) (
            sum by (namespace, cdn) (rate(tm_requests_total{route=~"/publish/CrStates|/api/cache-health.?"}[5m])) < 0.1
              and sum by (namespace, cdn) (increase(tm_requests_total{route=~"/publish/CrStates|/api/cache-health.?"}[1d])) > 3600
              and on (namespace, cdn) tm_answers_routers == 1
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Routers have stopped polling site {{ $labels.site }} of CDN {{ $labels.cdn }}.
          description: Its monitors are ready. Check that the routers use another site.
          runbook: docs/runbooks/TrafficMonitorSiteNotAsked.md
