# Alerts on the operator. Monitors keep running without it, but changes to groups do not reach them. Every controller
# has metrics like leader_election_master_status, so each query selects those of our operator.
groups:
  - name: traffic-monitor-operator
    rules:
      # Looks back one day, because an operator that is gone reports no metrics. The API server may be down for some
      # minutes while its cluster is upgraded.
      - alert: TrafficMonitorOperatorNotLeading
        expr: |
          group by (namespace, name) (
            last_over_time(leader_election_master_status[1d])
              and on (namespace, instance) last_over_time(tm_operator_watched_objects[1d])
          ) unless group by (namespace, name) (leader_election_master_status == 1)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No replica of the operator in {{ $labels.namespace }} leads.
          description: >-
            No replica holds the Lease {{ $labels.name }}. Monitors keep running; groups are neither failed over nor
            changed.
          runbook: docs/runbooks/TrafficMonitorOperatorNotLeading.md

      - alert: TrafficMonitorOperatorReconcileErrors
        expr: |
          sum by (namespace, controller) (
            rate(controller_runtime_reconcile_errors_total[5m]) and on (namespace, instance) tm_operator_watched_objects
          ) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: The operator in {{ $labels.namespace }} keeps failing in controller {{ $labels.controller }}.
          description: Reconciliations of {{ $labels.controller }} have been failing for 15 minutes.
          runbook: docs/runbooks/TrafficMonitorOperatorReconcileErrors.md

      - alert: TrafficMonitorOperatorBlind
        expr: max by (namespace, instance) (tm_operator_watch_silent_seconds) > 300
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has received nothing from the API server for {{ $value | humanizeDuration }}."
          description: The operator is working from stale cached state.
          runbook: docs/runbooks/TrafficMonitorOperatorBlind.md

      - alert: TrafficMonitorOperatorStuck
        expr: |
          max by (namespace, controller) (
            workqueue_longest_running_processor_seconds and on (namespace, instance) tm_operator_watched_objects
          ) > 120
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The operator in {{ $labels.namespace }} hangs in {{ $labels.controller }}.
          description: One reconciliation of {{ $labels.controller }} has been running for {{ $value | humanizeDuration }}.
          runbook: docs/runbooks/TrafficMonitorOperatorStuck.md
