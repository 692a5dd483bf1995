rule_files: [../../../helm/traffic-monitor/rules/groups.yaml]
evaluation_interval: 30s

tests:
  - name: a cachegroup is unassigned, then assigned
    interval: 1m
    input_series:
      - { series: 'tm_operator_coverage_gaps{cdn="cdn1", instance="op-1"}', values: "0x4 1x6 0x10" }
    alert_rule_test:
      - { eval_time: 5m, alertname: TrafficMonitorCoverageIncomplete, exp_alerts: [] }
      - eval_time: 9m
        alertname: TrafficMonitorCoverageIncomplete
        exp_alerts:
          - exp_labels: { severity: critical, cdn: cdn1 }
            exp_annotations:
              summary: No monitor polls some cachegroups of CDN cdn1.
              description: >-
                No group of CDN cdn1 may or can poll some of its cachegroups. Routers get the last known states of their
                caches.
              runbook: docs/runbooks/TrafficMonitorCoverageIncomplete.md
              web_ui: "#groups"
      - { eval_time: 15m, alertname: TrafficMonitorCoverageIncomplete, exp_alerts: [] }

  - name: a handover takes too long, another does not
    interval: 1m
    input_series:
      - { series: 'tm_operator_handovers{cdn="cdn1", instance="op-1"}', values: "0x4 3x15 0x10" }
      - { series: 'tm_operator_handovers{cdn="cdn2", instance="op-1"}', values: "0x4 3x5 0x20" }
    alert_rule_test:
      - { eval_time: 14m, alertname: TrafficMonitorHandoverStuck, exp_alerts: [] }
      - eval_time: 18m
        alertname: TrafficMonitorHandoverStuck
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1 }
            exp_annotations:
              summary: 3 cachegroups of CDN cdn1 are stuck in a handover.
              description: The handover has been running for ten minutes. Both groups poll them until it completes.
              runbook: docs/runbooks/TrafficMonitorHandoverStuck.md
              web_ui: "#groups"
      - { eval_time: 25m, alertname: TrafficMonitorHandoverStuck, exp_alerts: [] }

  - name: a group is down and comes back
    interval: 1m
    input_series:
      - { series: 'tm_operator_failovers{cdn="cdn1", instance="op-1"}', values: "0x4 2x6 0x10" }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorGroupFailedOver, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrafficMonitorGroupFailedOver
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1 }
            exp_annotations:
              summary: Other groups poll 2 cachegroups of CDN cdn1, because their own group is down.
              description: Whole groups of monitors are down. Their cachegroups are polled from farther away.
              runbook: docs/runbooks/TrafficMonitorGroupFailedOver.md
              web_ui: "#groups"
      - { eval_time: 15m, alertname: TrafficMonitorGroupFailedOver, exp_alerts: [] }

  - name: a monitor of a group is gone, and comes back, but applies the assignment late
    interval: 1m
    input_series:
      - { series: 'tm_operator_group_monitors{cdn="cdn1", group="emea", state="desired"}', values: "3x50" }
      - {
          series: 'tm_operator_group_monitors{cdn="cdn1", group="emea", state="live"}',
          values: "3x4 2x10 3x35",
        }
      - {
          series: 'tm_operator_group_monitors{cdn="cdn1", group="emea", state="applied"}',
          values: "3x4 2x20 3x25",
        }
    alert_rule_test:
      - { eval_time: 8m, alertname: TrafficMonitorGroupShortOfMonitors, exp_alerts: [] }
      - { eval_time: 12m, alertname: TrafficMonitorAssignmentNotApplied, exp_alerts: [] }
      - eval_time: 12m
        alertname: TrafficMonitorGroupShortOfMonitors
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: emea }
            exp_annotations:
              summary: Group emea of CDN cdn1 is missing 1 monitors.
              description: Monitors of the group do not renew their Leases. The others do their share of the polls.
              runbook: docs/runbooks/TrafficMonitorGroupShortOfMonitors.md
              web_ui: "#groups"
      - { eval_time: 20m, alertname: TrafficMonitorGroupShortOfMonitors, exp_alerts: [] }
      - eval_time: 23m
        alertname: TrafficMonitorAssignmentNotApplied
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: emea }
            exp_annotations:
              summary: 1 monitors of group emea use an outdated assignment.
              description: >-
                Monitors of group emea of CDN cdn1 are live, but have not applied the current
                revision.
              runbook: docs/runbooks/TrafficMonitorAssignmentNotApplied.md
              web_ui: "#groups"
      - { eval_time: 30m, alertname: TrafficMonitorAssignmentNotApplied, exp_alerts: [] }

  - name: a group is degraded, then recovers
    interval: 1m
    input_series:
      - series: tm_operator_group_condition{cdn="cdn1", group="emea", type="Degraded", status="True"}
        values: "0x4 1x15 0x20"
      - series: tm_operator_group_condition{cdn="cdn1", group="emea", type="Degraded", status="False"}
        values: "1x4 0x15 1x20"
    alert_rule_test:
      - { eval_time: 14m, alertname: TrafficMonitorGroupDegraded, exp_alerts: [] }
      - eval_time: 18m
        alertname: TrafficMonitorGroupDegraded
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: emea }
            exp_annotations:
              summary: Group emea of CDN cdn1 is degraded.
              description: "The condition Degraded of the TrafficMonitorGroup says why: kubectl describe tmg emea"
              runbook: docs/runbooks/TrafficMonitorGroupDegraded.md
              web_ui: "#groups"
      - { eval_time: 25m, alertname: TrafficMonitorGroupDegraded, exp_alerts: [] }

  - name: a rollout is stuck, which fires one alert, then it goes on
    interval: 1m
    input_series:
      - series: tm_operator_group_condition{cdn="cdn1", group="emea", type="Progressing", status="True"}
        values: "0 1x40"
      - series: tm_operator_group_condition{cdn="cdn1", group="emea", type="Stalled", status="True"}
        values: "0x9 1x20 0x10"
      - series: tm_operator_group_condition{cdn="cdn1", group="emea", type="Degraded", status="True"}
        values: "0x9 1x20 0x10"
      # It has a mistake in its spec, but no rollout.
      - series: tm_operator_group_condition{cdn="cdn1", group="apac", type="Stalled", status="True"}
        values: "1x40"
      - series: tm_operator_group_condition{cdn="cdn1", group="apac", type="Progressing", status="True"}
        values: "0x40"
    alert_rule_test:
      - { eval_time: 11m, alertname: TrafficMonitorRolloutStuck, exp_alerts: [] }
      - eval_time: 13m
        alertname: TrafficMonitorRolloutStuck
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: emea }
            exp_annotations:
              summary: The rollout of group emea of CDN cdn1 is stuck.
              description: "The condition Stalled of the TrafficMonitorGroup says why: kubectl describe tmg emea"
              runbook: docs/runbooks/TrafficMonitorRolloutStuck.md
              web_ui: "#groups"
      - { eval_time: 28m, alertname: TrafficMonitorGroupDegraded, exp_alerts: [] }
      - { eval_time: 35m, alertname: TrafficMonitorRolloutStuck, exp_alerts: [] }

  - name: all monitors of a group are gone, which fires one alert
    interval: 1m
    input_series:
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x40" }
      - { series: 'tm_operator_group_monitors{cdn="cdn1", group="apac", state="desired"}', values: "3x40" }
      - { series: 'tm_operator_group_monitors{cdn="cdn1", group="apac", state="live"}', values: "3x4 0x36" }
      - series: tm_operator_group_condition{cdn="cdn1", group="apac", type="Degraded", status="True"}
        values: "0x4 1x36"
      - { series: 'tm_group_reachable{cdn="cdn1", instance="tm-1", group="apac"}', values: "1x4 0x36" }
    alert_rule_test:
      - { eval_time: 30m, alertname: TrafficMonitorGroupDegraded, exp_alerts: [] }
      - { eval_time: 30m, alertname: TrafficMonitorGroupUnreachable, exp_alerts: [] }
      - eval_time: 30m
        alertname: TrafficMonitorGroupShortOfMonitors
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: apac }
            exp_annotations:
              summary: Group apac of CDN cdn1 is missing 3 monitors.
              description: Monitors of the group do not renew their Leases. The others do their share of the polls.
              runbook: docs/runbooks/TrafficMonitorGroupShortOfMonitors.md
              web_ui: "#groups"

  - name: no assignment names a cachegroup, then the newest does, then all do
    interval: 1m
    input_series:
      # It has an older document for longer, because its group is paused.
      - { series: 'tm_cachegroups_unassigned{cdn="cdn1", instance="tm-1"}', values: "0x4 1x20 0x10" }
      - { series: 'tm_cachegroups_unassigned{cdn="cdn1", instance="tm-2"}', values: "0x4 1x10 0x20" }
      # It has no snapshot yet, so it knows no cachegroup.
      - { series: 'tm_cachegroups_unassigned{cdn="cdn1", instance="tm-3"}', values: "0x34" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x34" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x34" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "0x34" }
      - { series: 'tm_operator_coverage_gaps{cdn="cdn1", instance="op-1"}', values: "0x34" }
    alert_rule_test:
      - { eval_time: 8m, alertname: TrafficMonitorCachegroupsUnassigned, exp_alerts: [] }
      - eval_time: 13m
        alertname: TrafficMonitorCachegroupsUnassigned
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1 }
            exp_annotations:
              summary: No assignment names 1 cachegroups of CDN cdn1.
              description: >-
                Monitors choose one group for each, which polls it, even one that excludes it. If that group cannot reach
                the caches, they stay in service only while another group can.
              runbook: docs/runbooks/TrafficMonitorCachegroupsUnassigned.md
              web_ui: "#groups"
      - { eval_time: 22m, alertname: TrafficMonitorCachegroupsUnassigned, exp_alerts: [] }
      # They are polled: this must not page.
      - { eval_time: 13m, alertname: TrafficMonitorCoverageIncomplete, exp_alerts: [] }
      - { eval_time: 22m, alertname: TrafficMonitorCoverageIncomplete, exp_alerts: [] }

  - name: two monitors cannot reach a group, then it recovers
    interval: 1m
    input_series:
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x24" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x24" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-3"}', values: "1x24" }
      - { series: 'tm_group_reachable{cdn="cdn1", instance="tm-1", group="apac"}', values: "1x4 0x10 1x10" }
      - { series: 'tm_group_reachable{cdn="cdn1", instance="tm-2", group="apac"}', values: "1x4 0x10 1x10" }
      - { series: 'tm_group_reachable{cdn="cdn1", instance="tm-3", group="apac"}', values: "1x24" }
    alert_rule_test:
      - { eval_time: 8m, alertname: TrafficMonitorGroupUnreachable, exp_alerts: [] }
      - eval_time: 13m
        alertname: TrafficMonitorGroupUnreachable
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: apac }
            exp_annotations:
              summary: 2 monitors of CDN cdn1 cannot reach group apac.
              description: They report old states of its caches, or poll these caches themselves.
              runbook: docs/runbooks/TrafficMonitorGroupUnreachable.md
              web_ui: "#groups"
      - { eval_time: 18m, alertname: TrafficMonitorGroupUnreachable, exp_alerts: [] }

  - name: a group loses the path to a cachegroup that two others reach in turn
    interval: 1m
    input_series:
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x40" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x40" }
      - {
          series: 'tm_monitor_info{cdn="cdn1", instance="tm-1", group="emea", mode="distributed"}',
          values: "1x40",
        }
      - {
          series: 'tm_monitor_info{cdn="cdn1", instance="tm-2", group="emea", mode="distributed"}',
          values: "1x40",
        }
      - {
          series: 'tm_monitor_info{cdn="cdn1", instance="tm-3", group="amer", mode="distributed"}',
          values: "1x40",
        }
      - series: tm_cachegroup_caches_path_lost{cdn="cdn1", instance="tm-1", cachegroup="paris", up_from="amer"}
        values: "_x4 3x3 _x3 3x6 stale"
      - series: tm_cachegroup_caches_path_lost{cdn="cdn1", instance="tm-1", cachegroup="paris", up_from="apac"}
        values: "_x7 stale 3x3 stale"
      - series: tm_cachegroup_caches_path_lost{cdn="cdn1", instance="tm-2", cachegroup="paris", up_from="apac"}
        values: "_x4 2x13 stale"
    alert_rule_test:
      - { eval_time: 8m, alertname: TrafficMonitorPathLost, exp_alerts: [] }
      - eval_time: 14m
        alertname: TrafficMonitorPathLost
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: emea, cachegroup: paris }
            exp_annotations:
              summary: Group emea cannot reach 3 or more caches of cachegroup paris.
              description: >-
                These caches of CDN cdn1 stay in service, because they are up from amer, apac. If these groups lose the
                path too, monitors report the caches as down.
              runbook: docs/runbooks/TrafficMonitorPathLost.md
              web_ui: "#caches?cachegroup=paris&state=path-lost"
      - { eval_time: 20m, alertname: TrafficMonitorPathLost, exp_alerts: [] }

  - name: only one group reaches a cachegroup; one monitor restarts meanwhile, and another cachegroup recovers early
    interval: 1m
    input_series:
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-1"}', values: "1x30" }
      - { series: 'tm_answers_routers{cdn="cdn1", instance="tm-2"}', values: "1x30" }
      - series: tm_cachegroup_without_backup{cdn="cdn1", instance="tm-1", group="emea", cachegroup="paris"}
        values: "1x8 stale _x2 1x13 stale"
      - series: tm_cachegroup_without_backup{cdn="cdn1", instance="tm-2", group="emea", cachegroup="paris"}
        values: "1x25 stale"
      - series: tm_cachegroup_without_backup{cdn="cdn1", instance="tm-2", group="apac", cachegroup="tokyo"}
        values: "1x10 stale"
    alert_rule_test:
      - { eval_time: 14m, alertname: TrafficMonitorNoBackupGroup, exp_alerts: [] }
      - eval_time: 16m
        alertname: TrafficMonitorNoBackupGroup
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, group: emea, cachegroup: paris }
            exp_annotations:
              summary: Only group emea can reach cachegroup paris.
              description: If this group fails, no other group of CDN cdn1 can check the health of these caches.
              runbook: docs/runbooks/TrafficMonitorNoBackupGroup.md
              web_ui: "#groups"
      - { eval_time: 28m, alertname: TrafficMonitorNoBackupGroup, exp_alerts: [] }

  - name: a document is refused, then a good one comes
    interval: 1m
    input_series:
      - { series: 'tm_assignment_refused{cdn="cdn1", instance="tm-1"}', values: "0x4 1x6 0x10" }
    alert_rule_test:
      - { eval_time: 5m, alertname: TrafficMonitorAssignmentRefused, exp_alerts: [] }
      - eval_time: 9m
        alertname: TrafficMonitorAssignmentRefused
        exp_alerts:
          - exp_labels: { severity: warning, cdn: cdn1, instance: tm-1 }
            exp_annotations:
              summary: tm-1 refuses its assignment document.
              description: An older assignment is still in use on tm-1.
              runbook: docs/runbooks/TrafficMonitorAssignmentRefused.md
              web_ui: "#groups"
      - { eval_time: 14m, alertname: TrafficMonitorAssignmentRefused, exp_alerts: [] }
