# Alerts on coverage and assignment, as reported by the leading operator and the monitors.
groups:
  - name: traffic-monitor-groups
    rules:
      - alert: TrafficMonitorCoverageIncomplete
        expr: max by (namespace, cdn) (tm_operator_coverage_gaps) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: No monitor polls some cachegroups of CDN {{ $labels.cdn }}.
          description: >-
            No group of CDN {{ $labels.cdn }} may or can poll some of its cachegroups. Routers get the last
            known states of their caches.
          runbook: docs/runbooks/TrafficMonitorCoverageIncomplete.md
          web_ui: "#groups"

      # Monitors of a paused group have an older assignment. One assignment that names the cachegroup is enough.
      - alert: TrafficMonitorCachegroupsUnassigned
        expr: |
          min by (namespace, cdn) (
            tm_cachegroups_unassigned
            and on (namespace, instance) tm_answers_routers == 1
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No assignment names {{ $value }} cachegroups of CDN {{ $labels.cdn }}.
          description: >-
            Monitors choose one group for each, which polls it, even one that excludes it. If that group cannot reach
            the caches, they stay in service only while another group can.
          runbook: docs/runbooks/TrafficMonitorCachegroupsUnassigned.md
          web_ui: "#groups"

      - alert: TrafficMonitorHandoverStuck
        expr: max by (namespace, cdn) (tm_operator_handovers) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} cachegroups of CDN {{ $labels.cdn }} are stuck in a handover."
          description: >-
            The handover has been running for ten minutes. Both groups poll them until it completes.
          runbook: docs/runbooks/TrafficMonitorHandoverStuck.md
          web_ui: "#groups"

      - alert: TrafficMonitorGroupFailedOver
        expr: max by (namespace, cdn) (tm_operator_failovers) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Other groups poll {{ $value }} cachegroups of CDN {{ $labels.cdn }}, because their own group is down.
          description: Whole groups of monitors are down. Their cachegroups are polled from farther away.
          runbook: docs/runbooks/TrafficMonitorGroupFailedOver.md
          web_ui: "#groups"

      - alert: TrafficMonitorGroupShortOfMonitors
        expr: |
          max by (namespace, cdn, group) (tm_operator_group_monitors{state="desired"})
            - max by (namespace, cdn, group) (tm_operator_group_monitors{state="live"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} of CDN {{ $labels.cdn }} is missing {{ $value }} monitors.
          description: Monitors of the group do not renew their Leases. The others do their share of the polls.
          runbook: docs/runbooks/TrafficMonitorGroupShortOfMonitors.md
          web_ui: "#groups"

      - alert: TrafficMonitorAssignmentNotApplied
        expr: |
          max by (namespace, cdn, group) (tm_operator_group_monitors{state="live"})
            - max by (namespace, cdn, group) (tm_operator_group_monitors{state="applied"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} monitors of group {{ $labels.group }} use an outdated assignment."
          description: >-
            Monitors of group {{ $labels.group }} of CDN {{ $labels.cdn }} are live, but have not applied the current
            revision.
          runbook: docs/runbooks/TrafficMonitorAssignmentNotApplied.md
          web_ui: "#groups"

      # If monitors are down, TrafficMonitorGroupShortOfMonitors fires instead. A stuck rollout has its own alert too.
      - alert: TrafficMonitorGroupDegraded
        expr: |
          max by (namespace, cdn, group) (tm_operator_group_condition{type="Degraded", status="True"}) == 1
            unless max by (namespace, cdn, group) (tm_operator_group_monitors{state="desired"})
              - max by (namespace, cdn, group) (tm_operator_group_monitors{state="live"}) > 0
            unless (
              max by (namespace, cdn, group) (tm_operator_group_condition{type="Stalled", status="True"}) == 1
                and max by (namespace, cdn, group) (tm_operator_group_condition{type="Progressing", status="True"}) == 1
            )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Group {{ $labels.group }} of CDN {{ $labels.cdn }} is degraded.
          description: "The condition Degraded of the TrafficMonitorGroup says why: kubectl describe tmg {{ $labels.group }}"
          runbook: docs/runbooks/TrafficMonitorGroupDegraded.md
          web_ui: "#groups"

      - alert: TrafficMonitorRolloutStuck
        expr: |
          max by (namespace, cdn, group) (tm_operator_group_condition{type="Stalled", status="True"}) == 1
            and max by (namespace, cdn, group) (tm_operator_group_condition{type="Progressing", status="True"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The rollout of group {{ $labels.group }} of CDN {{ $labels.cdn }} is stuck.
          description: "The condition Stalled of the TrafficMonitorGroup says why: kubectl describe tmg {{ $labels.group }}"
          runbook: docs/runbooks/TrafficMonitorRolloutStuck.md
          web_ui: "#groups"

      # No monitor can reach a group without a live monitor, and other alerts report that group. Sites have their own.
      - alert: TrafficMonitorGroupUnreachable
        expr: |
          count by (namespace, cdn, group) (
            tm_group_reachable == 0
            and on (namespace, instance) tm_answers_routers == 1
            unless on (namespace, instance, group) tm_group_is_site
          ) > 0
            unless max by (namespace, cdn, group) (tm_operator_group_monitors{state="live"}) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} monitors of CDN {{ $labels.cdn }} cannot reach group {{ $labels.group }}."
          description: They report old states of its caches, or poll these caches themselves.
          runbook: docs/runbooks/TrafficMonitorGroupUnreachable.md
          web_ui: "#groups"

      # Not by up_from: it may change from poll to poll, and the alert would never fire.
      - alert: TrafficMonitorPathLost
        expr: |
          max by (namespace, cdn, group, cachegroup) (
            sum without (up_from) (tm_cachegroup_caches_path_lost)
              * on (namespace, instance) group_left (group) tm_monitor_info
            and on (namespace, instance) tm_answers_routers == 1
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Group {{ $labels.group }} cannot reach {{ $value }} or more caches of cachegroup {{ $labels.cachegroup }}.
          description: >-
            These caches of CDN {{ $labels.cdn }} stay in service, because they are up from
            {{ range $i, $other := printf
            "group by (up_from) (tm_cachegroup_caches_path_lost{namespace=%q, cdn=%q, cachegroup=%q})"
            $labels.namespace $labels.cdn $labels.cachegroup | query | sortByLabel "up_from"
            }}{{ if $i }}, {{ end }}{{ $other.Labels.up_from }}{{ end }}.
            If these groups lose the path too, monitors report the caches as down.
          runbook: docs/runbooks/TrafficMonitorPathLost.md
          web_ui: "#caches?cachegroup={{ $labels.cachegroup | urlquery }}&state=path-lost"

      - alert: TrafficMonitorNoBackupGroup
        expr: |
          max by (namespace, cdn, group, cachegroup) (
            tm_cachegroup_without_backup
            and on (namespace, instance) tm_answers_routers == 1
          ) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Only group {{ $labels.group }} can reach cachegroup {{ $labels.cachegroup }}.
          description: >-
            If this group fails, no other group of CDN {{ $labels.cdn }} can check the health of these caches.
          runbook: docs/runbooks/TrafficMonitorNoBackupGroup.md
          web_ui: "#groups"

      - alert: TrafficMonitorAssignmentRefused
        expr: tm_assignment_refused == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} refuses its assignment document."
          description: An older assignment is still in use on {{ $labels.instance }}.
          runbook: docs/runbooks/TrafficMonitorAssignmentRefused.md
          web_ui: "#groups"
