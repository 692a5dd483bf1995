cdn: my-cdn
trafficOps:
  url: https://traffic-ops.example.net
  existingSecret: traffic-ops
groups:
  all:
    strategy: nearest
    location: cg-london
