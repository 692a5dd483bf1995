import Type from 'typebox';
import type { CachegroupName, MonitorName } from '../../../common/ids.ts';
import { count, fields, oneOf } from './schema-kinds.ts';

const stringField = <Kind extends string = string>(description: string) =>
  Type.Unsafe<Kind>({ type: 'string', description });

const booleanField = (description: string) => Type.Unsafe<boolean>({ type: 'boolean', description });

const listOf = <Item extends Type.TSchema>(item: Item, description: string) =>
  Type.Array(item, { description });

const conditionSchema = fields(
  {
    type: stringField('Available, Progressing, Degraded, TrafficOpsReachable or CoverageComplete.'),
    status: oneOf(['True', 'False', 'Unknown'], { description: 'Whether the condition is true.' }),
    reason: stringField('Why, in one word.'),
    message: stringField('Why, and what to do about it.'),
    observedGeneration: count('Generation of the resource that the condition describes.'),
    lastTransitionTime: Type.Unsafe<string>({
      type: 'string',
      format: 'date-time',
      description: 'When status last changed.',
    }),
  },
  { description: 'One aspect of the state of the group.' },
);

const memberSchema = fields(
  {
    name: stringField<MonitorName>('Name of the pod.'),
    ready: booleanField('Whether it answers routers. After a start it first needs a verdict on every cache.'),
    live: booleanField('Whether it renews its Lease.'),
    node: Type.Optional(stringField('Node that it runs on.')),
    appliedRevision: Type.Optional(count('Revision of the assignment that it uses.')),
    polledRevision: Type.Optional(
      count('Highest revision of the assignment for which it has polled its whole share.'),
    ),
    unpolledCachegroups: Type.Optional(count('How many cachegroups of its share are not fully polled yet.')),
  },
  { description: 'One monitor.' },
);

const handoverSchema = fields(
  {
    cachegroup: stringField<CachegroupName>('Cachegroup that is handed over.'),
    from: stringField('Group that polls it until the handover ends.'),
    to: stringField('Group that takes it over.'),
  },
  { description: 'One handover that has not ended.' },
);

const failoverSchema = fields(
  {
    cachegroup: stringField<CachegroupName>('Cachegroup that another group polls.'),
    home: stringField('Group that is down.'),
    standIn: stringField('Group that polls it instead.'),
  },
  { description: 'One cachegroup of a group that is down.' },
);

/** Everything is optional, because a new group has no status yet. */
export const statusSchema = fields(
  {
    observedGeneration: Type.Optional(count('Generation of the resource that the status describes.')),
    replicas: Type.Optional(count('How many pods there are.')),
    readyReplicas: Type.Optional(count('How many monitors answer routers.')),
    selector: Type.Optional(stringField('Label selector of the pods, for the scale subresource.')),
    revision: Type.Optional(count('Revision of the assignment that the group should use.')),
    appliedMembers: Type.Optional(
      stringField('How many monitors use it, and how many there should be, e.g. 2/2.'),
    ),
    onDuty: Type.Optional(
      booleanField('Whether it polls its cachegroups; if not, other groups stand in for it.'),
    ),
    cachegroupCount: Type.Optional(count('How many cachegroups it polls.')),
    cachegroups: Type.Optional(
      listOf(stringField<CachegroupName>('Name of a cachegroup.'), 'The cachegroups that it polls.'),
    ),
    handovers: Type.Optional(listOf(handoverSchema, 'Handovers to and from this group.')),
    failovers: Type.Optional(listOf(failoverSchema, 'Cachegroups polled for or by other groups.')),
    members: Type.Optional(
      Type.Array(memberSchema, {
        description: 'Its monitors.',
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['name'],
      }),
    ),
    conditions: Type.Optional(
      Type.Array(conditionSchema, {
        description: 'Conditions of the group.',
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['type'],
      }),
    ),
  },
  { description: 'The state of the group, written by the operator.' },
);
