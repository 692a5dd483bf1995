apiVersion: v2
name: traffic-monitor
description: Traffic Monitors of one CDN of Apache Traffic Control, in groups, with the operator that manages them
type: application
version: 0.5.0
appVersion: 0.5.0
# The CRD has selectable fields, which API servers support from this version on.
kubeVersion: ">=1.31.0-0"
keywords: [cdn, traffic-control, traffic-monitor, operator]
home: https://trafficcontrol.apache.org/
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: networking
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Deep Insights
  artifacthub.io/prerelease: "false"
  artifacthub.io/links: |
    - name: Apache Traffic Control
      url: https://trafficcontrol.apache.org/
  artifacthub.io/crds: |
    - kind: TrafficMonitorGroup
      version: v1alpha1
      name: trafficmonitorgroups.trafficcontrol.cdn
      displayName: Group of Traffic Monitors
      description: Monitors that poll their share of the caches of a CDN
  artifacthub.io/crdsExamples: |
    - apiVersion: trafficcontrol.cdn/v1alpha1
      kind: TrafficMonitorGroup
      metadata:
        name: emea
      spec:
        cdn: my-cdn
        strategy: nearest
        location: cg-london
        replicas: 3
  artifacthub.io/changes: |
    - kind: added
      description: A time picker, response times, and each monitor's version and answer to routers in the web UI
    - kind: added
      description: Crashed caches go down in a fraction of a second, and caches move only to addresses that answer
    - kind: added
      description: Shared uplinks, client certificates for polls, and an alert for a monitor's expiring certificate
    - kind: fixed
      description: Alerts and dashboards count only monitors that answer routers
    - kind: changed
      description: The web UI has a port of its own; see UPGRADE.md for all upgrade steps
    - kind: security
      description: The Ingress reaches only the web UI, and no client can ask in a dead group's name
