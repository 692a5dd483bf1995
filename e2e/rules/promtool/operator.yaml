rule_files: [../../../helm/traffic-monitor/rules/operator.yaml]
evaluation_interval: 30s

tests:
  - name: there is no leader, then there is one
    interval: 1m
    input_series:
      - {
          series: 'tm_operator_watched_objects{namespace="cdn", instance="op-1", kind="Pod"}',
          values: "6x30",
        }
      - {
          series: 'tm_operator_watched_objects{namespace="cdn", instance="op-2", kind="Pod"}',
          values: "6x30",
        }
      - {
          series: 'leader_election_master_status{namespace="cdn", instance="op-1", name="tmo"}',
          values: "1x4 0x30",
        }
      - {
          series: 'leader_election_master_status{namespace="cdn", instance="op-2", name="tmo"}',
          values: "0x11 1x30",
        }
      # Another operator of the cluster.
      - {
          series: 'leader_election_master_status{namespace="db", instance="db-1", name="db"}',
          values: "0x30",
        }
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }
      - eval_time: 11m
        alertname: TrafficMonitorOperatorNotLeading
        exp_alerts:
          - exp_labels: { severity: warning, namespace: cdn, name: tmo }
            exp_annotations:
              summary: No replica of the operator in cdn leads.
              description: >-
                No replica holds the Lease tmo. Monitors keep running; groups are neither failed over nor changed.
              runbook: docs/runbooks/TrafficMonitorOperatorNotLeading.md
      - { eval_time: 15m, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }

  - name: all replicas go, and come back
    interval: 1m
    input_series:
      - series: tm_operator_watched_objects{namespace="cdn", instance="op-1", kind="Pod"}
        values: "6x5 stale"
      - series: tm_operator_watched_objects{namespace="cdn", instance="op-2", kind="Pod"}
        values: "_x30 6x30"
      - series: leader_election_master_status{namespace="cdn", instance="op-1", name="tmo"}
        values: "1x5 stale"
      - series: leader_election_master_status{namespace="cdn", instance="op-2", name="tmo"}
        values: "_x30 1x30"
      # The operator of another release: it keeps leading, which must not hide the alert.
      - series: tm_operator_watched_objects{namespace="cdn", instance="other-1", kind="Pod"}
        values: "6x60"
      - series: leader_election_master_status{namespace="cdn", instance="other-1", name="other"}
        values: "1x60"
    alert_rule_test:
      - { eval_time: 7m, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }
      - eval_time: 25m
        alertname: TrafficMonitorOperatorNotLeading
        exp_alerts:
          - exp_labels: { severity: warning, namespace: cdn, name: tmo }
            exp_annotations:
              summary: No replica of the operator in cdn leads.
              description: >-
                No replica holds the Lease tmo. Monitors keep running; groups are neither failed over nor changed.
              runbook: docs/runbooks/TrafficMonitorOperatorNotLeading.md
      - { eval_time: 35m, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }

  - name: a rolling update of the operator
    interval: 15s
    input_series:
      - series: tm_operator_watched_objects{namespace="cdn", instance="op-1", kind="Pod"}
        values: "6x20 stale"
      - series: tm_operator_watched_objects{namespace="cdn", instance="op-2", kind="Pod"}
        values: "_x24 6x40"
      - series: leader_election_master_status{namespace="cdn", instance="op-1", name="tmo"}
        values: "1x20 stale"
      - series: leader_election_master_status{namespace="cdn", instance="op-2", name="tmo"}
        values: "_x24 0 1x40"
    alert_rule_test:
      - { eval_time: 5m30s, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }
      - { eval_time: 6m30s, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }
      - { eval_time: 7m30s, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }
      - { eval_time: 10m, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }

  - name: the API server is down for four minutes, while the control plane is upgraded
    interval: 1m
    input_series:
      - series: tm_operator_watched_objects{namespace="cdn", instance="op-1", kind="Pod"}
        values: "6x30"
      - series: leader_election_master_status{namespace="cdn", instance="op-1", name="tmo"}
        values: "1x5 0x3 1x20"
    alert_rule_test:
      - { eval_time: 8m, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }
      - { eval_time: 9m30s, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }
      - { eval_time: 12m, alertname: TrafficMonitorOperatorNotLeading, exp_alerts: [] }

  - name: reconciliations fail for a while
    interval: 1m
    input_series:
      - {
          series: 'tm_operator_watched_objects{namespace="cdn", instance="op-1", kind="Pod"}',
          values: "6x60",
        }
      - series: controller_runtime_reconcile_errors_total{namespace="cdn", instance="op-1", controller="group"}
        values: "0x4 1+1x24 25x30"
      - series: controller_runtime_reconcile_errors_total{namespace="db", instance="db-1", controller="db"}
        values: "0+1x60"
    alert_rule_test:
      - { eval_time: 15m, alertname: TrafficMonitorOperatorReconcileErrors, exp_alerts: [] }
      - eval_time: 25m
        alertname: TrafficMonitorOperatorReconcileErrors
        exp_alerts:
          - exp_labels: { severity: warning, namespace: cdn, controller: group }
            exp_annotations:
              summary: The operator in cdn keeps failing in controller group.
              description: Reconciliations of group have been failing for 15 minutes.
              runbook: docs/runbooks/TrafficMonitorOperatorReconcileErrors.md
      - { eval_time: 40m, alertname: TrafficMonitorOperatorReconcileErrors, exp_alerts: [] }

  - name: the API server stops answering, then recovers
    interval: 1m
    input_series:
      - {
          series: 'tm_operator_watch_silent_seconds{namespace="cdn", instance="op-1", kind="Pod"}',
          values: "10x2 70+60x9 5x20",
        }
      - {
          series: 'tm_operator_watch_silent_seconds{namespace="cdn", instance="op-1", kind="Lease"}',
          values: "2x30",
        }
    alert_rule_test:
      - { eval_time: 6m, alertname: TrafficMonitorOperatorBlind, exp_alerts: [] }
      - eval_time: 11m
        alertname: TrafficMonitorOperatorBlind
        exp_alerts:
          - exp_labels: { severity: warning, namespace: cdn, instance: op-1 }
            exp_annotations:
              summary: op-1 has received nothing from the API server for 9m 10s.
              description: The operator is working from stale cached state.
              runbook: docs/runbooks/TrafficMonitorOperatorBlind.md
      - { eval_time: 15m, alertname: TrafficMonitorOperatorBlind, exp_alerts: [] }

  - name: a reconciliation hangs, then ends
    interval: 1m
    input_series:
      - {
          series: 'tm_operator_watched_objects{namespace="cdn", instance="op-1", kind="Pod"}',
          values: "6x30",
        }
      - series: workqueue_longest_running_processor_seconds{namespace="cdn", instance="op-1", name="group", controller="group"}
        values: "0x2 60+60x6 0x20"
    alert_rule_test:
      - { eval_time: 4m, alertname: TrafficMonitorOperatorStuck, exp_alerts: [] }
      - eval_time: 8m
        alertname: TrafficMonitorOperatorStuck
        exp_alerts:
          - exp_labels: { severity: warning, namespace: cdn, controller: group }
            exp_annotations:
              summary: The operator in cdn hangs in group.
              description: One reconciliation of group has been running for 6m 0s.
              runbook: docs/runbooks/TrafficMonitorOperatorStuck.md
      - { eval_time: 15m, alertname: TrafficMonitorOperatorStuck, exp_alerts: [] }
