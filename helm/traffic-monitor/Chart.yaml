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
      description: A map, a matrix of who reaches whom, availability bars and marks in the trends of the web UI
    - kind: added
      description: Caches by host name, protected exporters, and checks of the service URL's status, body and time
    - kind: added
      description: Alerts for one dead cache, for expiring certificates and for CDN files that differ
    - kind: added
      description: Values for production, volumes that keep the history, and HTTPS for routers
    - kind: changed
      description: A monitor that is cut off from most of the CDN returns 503; see UPGRADE.md for all upgrade steps
    - kind: security
      description: Statuses and logs no longer show a URL's password that starts with a special character
