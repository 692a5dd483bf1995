apiVersion: v2
name: traffic-monitor
description: Traffic Monitors of one CDN of Apache Traffic Control, in groups, with the operator that manages them
type: application
version: 0.3.0
appVersion: 0.3.0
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
      description: A CDN file instead of Traffic Ops, and routes for DNS servers and Prometheus's service discovery
    - kind: added
      description: A group takes over a cachegroup whose owner has lost the path to it
    - kind: added
      description: Rollouts stop when new monitors reach less than the old ones, and snapshots are tried before use
    - kind: added
      description: The web UI ranks outages, shows whether routers ask, and records times without verdicts
    - kind: changed
      description: The capacity alerts use each cache's lowest limit; see UPGRADE.md for all upgrade steps
    - kind: fixed
      description: Polls no longer ask Traffic Server for gzip where that can crash it
