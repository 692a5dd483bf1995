# The CRD, RBAC objects, service accounts and groups are created outside the chart.
cdn: second-cdn
trafficOps:
  url: http://traffic-ops.example.net:8080
  existingSecret: traffic-ops
  existingCaConfigMap: company-ca
image: { tag: "1.2.3", pullPolicy: Always }
crds: { enabled: false }
serviceAccount: { create: false, name: operators }
rbac: { create: false }
operator:
  replicas: 1
  podDisruptionBudget: { enabled: false }
groupDefaults: { podDisruptionBudget: false }
routerService: { enabled: false }
tests: { enabled: false }
