import type { V1PodSpec } from '@kubernetes/client-node';
import Type from 'typebox';
import type { Wire } from '../wire.ts';
import { anything, fields, oneOf, type Rule, text, texts, whole } from './schema-kinds.ts';

/** Quantities by the name of their resource, e.g. `memory`: `512Mi`. */
export type Quantities = Readonly<Record<string, string | number>>;

export const QUANTITY_RULE: Rule = {
  // With `== int`, the API server's estimate of the cost is above its limit.
  rule: 'type(self) in [int] || isQuantity(self)',
  message: 'must be a quantity such as 500m, 2 or 512Mi, without a space',
};

function quantities(description: string) {
  return Type.Unsafe<Quantities>({
    type: 'object',
    description,
    maxProperties: 16,
    additionalProperties: {
      anyOf: [{ type: 'integer' }, { type: 'string' }],
      'x-kubernetes-int-or-string': true,
      'x-kubernetes-validations': [QUANTITY_RULE],
    },
  });
}

export const resourcesSchema = fields(
  {
    requests: Type.Optional(quantities('Resource requests.')),
    limits: Type.Optional(quantities('Resource limits.')),
  },
  {
    // Keeps server-side apply from writing null for an object that becomes empty. An empty one is allowed,
    // and means no requests at all.
    'x-kubernetes-map-type': 'atomic',
    description:
      'CPU and memory per monitor. CPU limits delay polls; limit memory to at least twice normal usage.',
  },
);

export const podTemplateSchema = fields(
  {
    metadata: Type.Optional(
      fields(
        {
          labels: Type.Optional(texts('Extra labels.')),
          annotations: Type.Optional(texts('Extra annotations.')),
        },
        { description: 'Extra pod metadata.' },
      ),
    ),
    spec: Type.Optional(
      anything<Wire<Partial<V1PodSpec>>>(
        'Strategic merge patch; containers, volumes and env merge by name. The container is named monitor. Supports "$patch: delete" and "$patch: replace". Null removes a field only with server-side apply.',
      ),
    ),
  },
  {
    description: 'Pod overrides.',
    rules: [
      {
        rule: "!has(self.metadata) || !has(self.metadata.labels) || !self.metadata.labels.exists(name, name.startsWith('trafficcontrol.cdn/') || name.startsWith('app.kubernetes.io/'))",
        message:
          'podTemplate.metadata.labels may not set trafficcontrol.cdn/ or app.kubernetes.io/ labels: the operator finds its pods by them',
      },
    ],
  },
);

function listOf<Item extends string>(items: object, maxItems: number, description: string) {
  return Type.Unsafe<readonly Item[]>({ type: 'array', description, maxItems, items });
}

export const serviceSchema = fields(
  {
    type: oneOf(['ClusterIP', 'NodePort', 'LoadBalancer'], {
      description: 'External clients need NodePort or LoadBalancer.',
      default: 'ClusterIP',
    }),
    annotations: Type.Optional(texts('Service annotations.')),
    nodePort: Type.Optional(
      whole({
        description: 'Default: chosen by Kubernetes.',
        minimum: 1,
        maximum: 65_535,
      }),
    ),
    loadBalancerClass: Type.Optional(
      text({
        description: 'To change it, delete the Service; it is recreated with a new address.',
        maxLength: 317,
      }),
    ),
    loadBalancerSourceRanges: Type.Optional(
      listOf(
        text({
          description: 'An address range.',
          maxLength: 49,
          form: {
            pattern: '^[0-9A-Fa-f.:]+/[0-9]{1,3}$',
            message: 'must be an address range such as 192.0.2.0/24',
          },
        }),
        256,
        'Allowed client CIDRs. Default: all.',
      ),
    ),
    externalTrafficPolicy: Type.Optional(
      oneOf(['Cluster', 'Local'], {
        description: 'Local preserves client addresses and uses only nodes with monitors.',
      }),
    ),
    ipFamilyPolicy: Type.Optional(
      oneOf(['SingleStack', 'PreferDualStack', 'RequireDualStack'], {
        description: 'One IP family or both.',
      }),
    ),
    ipFamilies: Type.Optional(
      listOf<'IPv4' | 'IPv6'>(
        { type: 'string', enum: ['IPv4', 'IPv6'] },
        2,
        'IPv4, IPv6 or both. To change the first, delete the Service.',
      ),
    ),
  },
  {
    description: "The Service for this group's ready monitors.",
    default: {},
    rules: [
      {
        rule: "self.type != 'ClusterIP' || !has(self.nodePort) && !has(self.externalTrafficPolicy)",
        message: 'nodePort and externalTrafficPolicy need type NodePort or LoadBalancer',
      },
      {
        rule: "self.type == 'LoadBalancer' || !has(self.loadBalancerClass) && !has(self.loadBalancerSourceRanges)",
        message: 'loadBalancerClass and loadBalancerSourceRanges need type LoadBalancer',
      },
    ],
  },
);
