apiVersion: v2
name: traffic-monitor
description: Traffic Monitors of one CDN of Apache Traffic Control, in groups, with the operator that manages them
type: application
version: 0.2.0
appVersion: 0.2.0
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
      description: Sites, which let several clusters share a CDN over mutual TLS
    - kind: added
      description: The strategy nearest, which assigns each cachegroup to its nearest group
    - kind: added
      description: The conditions Ready, Reconciling and Stalled, and wait.enabled, which fails a stuck upgrade
    - kind: added
      description: Login to Traffic Ops with a client certificate, and logs as JSON lines
    - kind: added
      description: Alerts for sites, protections, stuck rollouts and cachegroups without a backup group
    - kind: changed
      description: An uninstall deletes the groups after the operator; see UPGRADE.md for all upgrade steps
