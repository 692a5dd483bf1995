/** The minimal spec of a group. */
export const minimal = { cdn: 'cdn1', location: 'cg-london' };
export const many = (count: number) => Array.from({ length: count }, (_, i) => `cg-${i}`);

/** Specs that the API server refuses, and the part of its answer that says why. */
export const refused: readonly (readonly [what: string, spec: object | null, message: string])[] = [
  ['no spec', null, 'spec: Required value'],
  ['no CDN', { location: 'cg-london' }, 'spec.cdn: Required value'],
  [
    'a CDN with a space in its name',
    { ...minimal, cdn: 'my cdn' },
    'must be the name of a CDN: letters, digits, -, _ and .',
  ],
  [
    'no location with strategy closest',
    { cdn: 'cdn1' },
    'strategy closest needs location: a cachegroup with the position of the group',
  ],
  ['no replicas', { ...minimal, replicas: 0 }, 'spec.replicas in body should be greater than or equal to 1'],
  [
    'too many replicas',
    { ...minimal, replicas: 65 },
    'spec.replicas in body should be less than or equal to 64',
  ],
  ['half a replica', { ...minimal, replicas: 1.5 }, 'spec.replicas in body must be of type integer'],
  [
    'a redundancy in words',
    { ...minimal, redundancy: 'all' },
    'redundancy must be All or a whole number from 1 up',
  ],
  ['redundancy 0', { ...minimal, redundancy: 0 }, 'redundancy must be All or a whole number from 1 up'],
  [
    'more redundancy than replicas',
    { ...minimal, replicas: 2, redundancy: 3 },
    'redundancy may not be more than replicas',
  ],
  [
    'no location with strategy nearest',
    { cdn: 'cdn1', strategy: 'nearest' },
    'strategy nearest needs location',
  ],
  [
    'an unknown strategy',
    { ...minimal, strategy: 'near' },
    'supported values: "closest", "buckets", "nearest"',
  ],
  [
    'a cachegroup claimed and excluded',
    { ...minimal, cacheGroups: ['a', 'b'], exclude: ['b'] },
    'cacheGroups and exclude may not name the same cachegroup',
  ],
  [
    'a cachegroup claimed twice',
    { ...minimal, cacheGroups: ['a', 'a'] },
    'spec.cacheGroups[1]: Duplicate value: "a"',
  ],
  [
    'a cachegroup without a name',
    { ...minimal, exclude: [''] },
    'spec.exclude[0] in body should be at least 1 chars long',
  ],
  [
    'too many cachegroups',
    { ...minimal, cacheGroups: many(501) },
    'spec.cacheGroups: Too many: 501: must have at most 500 items',
  ],
  [
    'a failover before a Lease ends',
    { ...minimal, failoverAfterSeconds: 5 },
    'spec.failoverAfterSeconds in body should be greater than or equal to 10',
  ],
  [
    'a failback before now',
    { ...minimal, failbackAfterSeconds: -1 },
    'spec.failbackAfterSeconds in body should be greater than or equal to 0',
  ],
  [
    'a handover of hours',
    { ...minimal, handoverTimeoutSeconds: 7200 },
    'spec.handoverTimeoutSeconds in body should be less than or equal to 3600',
  ],
  [
    'an unknown IP family',
    { ...minimal, pollingProtocol: 'ipv5' },
    'supported values: "both", "ipv4only", "ipv6only"',
  ],
  [
    'an unknown way to combine verdicts',
    { ...minimal, healthProtocol: 'hopeful' },
    'supported values: "optimistic", "pessimistic"',
  ],
  [
    'flush times of statistics without statistics',
    { ...minimal, statPolling: false, statFlushIntervalMs: 20 },
    'statFlushIntervalMs needs statPolling',
  ],
  [
    'buffer times of statistics without statistics',
    { ...minimal, statPolling: false, statBufferIntervalMs: 20 },
    'statBufferIntervalMs needs statPolling',
  ],
  [
    'a quorum that no monitor can have',
    { ...minimal, peerOptimisticQuorumMin: 2 },
    'peerOptimisticQuorumMin must be less than replicas: a monitor does not count itself',
  ],
  [
    'flush time 0',
    { ...minimal, healthFlushIntervalMs: 0 },
    'spec.healthFlushIntervalMs in body should be greater than or equal to 1',
  ],
  [
    'a statsd server without a port',
    { ...minimal, statsdAddress: 'statsd.example.net' },
    'must be host:port; an IPv6 address in brackets',
  ],
  [
    'a Traffic Ops without a scheme',
    { ...minimal, trafficOps: { url: 'ops.example.net', secretRef: { name: 'ops' } } },
    'must be an http or https URL without user, query or fragment',
  ],
  [
    'a password in a URL',
    { ...minimal, trafficOps: { url: 'https://me:secret@ops.example.net', secretRef: { name: 'ops' } } },
    'must be an http or https URL without user, query or fragment',
  ],
  [
    'credentials of the operator for another Traffic Ops',
    { ...minimal, trafficOps: { url: 'https://ops.example.net' } },
    'url needs secretRef or clientCertificateSecretRef: the credentials of the operator are not sent',
  ],
  [
    'both a password and a client certificate',
    { ...minimal, trafficOps: { secretRef: { name: 'ops' }, clientCertificateSecretRef: { name: 'tls' } } },
    'secretRef and clientCertificateSecretRef exclude each other',
  ],
  [
    'a client certificate with an http URL',
    { ...minimal, trafficOps: { url: 'http://ops', clientCertificateSecretRef: { name: 'tls' } } },
    'clientCertificateSecretRef needs an https url',
  ],
  [
    'a certificate authority with no checks',
    { ...minimal, trafficOps: { insecure: true, caConfigMapRef: { name: 'ca' } } },
    'insecure and caConfigMapRef exclude each other',
  ],
  [
    'a certificate authority for http',
    {
      ...minimal,
      trafficOps: { url: 'http://ops', secretRef: { name: 'ops' }, caConfigMapRef: { name: 'ca' } },
    },
    'insecure and caConfigMapRef need an https url',
  ],
  [
    'a client certificate for polls without the name of its Secret',
    { ...minimal, cachePollingCertificateSecretRef: {} },
    'cachePollingCertificateSecretRef.name: Required value',
  ],
  [
    'a Secret that cannot be',
    { ...minimal, trafficOps: { secretRef: { name: 'Ops Secret' } } },
    'must be the name of a Secret: lower-case letters, digits, - and .',
  ],
  [
    'a Secret without a name',
    { ...minimal, trafficOps: { secretRef: {} } },
    'spec.trafficOps.secretRef.name: Required value',
  ],
  [
    'an image with a space',
    { ...minimal, image: 'my image' },
    'must be the name of an image, without spaces',
  ],
  [
    'an unknown pull policy',
    { ...minimal, imagePullPolicy: 'Sometimes' },
    'supported values: "Always", "IfNotPresent", "Never"',
  ],
  [
    'memory in words',
    { ...minimal, resources: { limits: { memory: 'plenty' } } },
    'must be a quantity such as 500m, 2 or 512Mi',
  ],
  [
    'a label that the operator needs',
    { ...minimal, podTemplate: { metadata: { labels: { 'trafficcontrol.cdn/group': 'x' } } } },
    'the operator finds its pods by them',
  ],
  [
    'an unknown kind of Service',
    { ...minimal, service: { type: 'ExternalName' } },
    'supported values: "ClusterIP", "NodePort", "LoadBalancer"',
  ],
  [
    'an unusable node port',
    { ...minimal, service: { nodePort: 30_080 } },
    'nodePort and externalTrafficPolicy need type NodePort or LoadBalancer',
  ],
  [
    'addresses for a load balancer that is none',
    { ...minimal, service: { type: 'NodePort', loadBalancerSourceRanges: ['192.0.2.0/24'] } },
    'loadBalancerClass and loadBalancerSourceRanges need type LoadBalancer',
  ],
  [
    'an address that is no range',
    { ...minimal, service: { type: 'LoadBalancer', loadBalancerSourceRanges: ['192.0.2.1'] } },
    'must be an address range such as 192.0.2.0/24',
  ],
  ['a word for a flag', { ...minimal, paused: 'yes' }, 'spec.paused in body must be of type boolean'],
];
