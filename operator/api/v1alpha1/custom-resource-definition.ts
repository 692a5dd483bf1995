import { createHash } from 'node:crypto';
import { openApi, type Rule } from './schema-kinds.ts';
import { specSchema } from './spec-schema.ts';
import { statusSchema } from './status-schema.ts';

/** Names of the resource in the Kubernetes API. */
const API_GROUP = 'trafficcontrol.cdn';
const API_VERSION = 'v1alpha1';
const KIND = 'TrafficMonitorGroup';
const PLURAL = 'trafficmonitorgroups';

const status = (type: string) => `.status.conditions[?(@.type=="${type}")].status`;

/** The columns of `kubectl get tmg`. Those with priority 1 need `-o wide`. New ones go last, for scripts. */
const columns = [
  { name: 'CDN', type: 'string', jsonPath: '.spec.cdn', description: 'CDN that is polled' },
  { name: 'Location', type: 'string', jsonPath: '.spec.location', description: 'position of the group' },
  { name: 'Desired', type: 'integer', jsonPath: '.spec.replicas', description: 'desired number of monitors' },
  { name: 'Ready', type: 'integer', jsonPath: '.status.readyReplicas', description: 'ready monitors' },
  {
    name: 'Cachegroups',
    type: 'integer',
    jsonPath: '.status.cachegroupCount',
    description: 'cachegroups that the group polls',
  },
  {
    name: 'Applied',
    type: 'string',
    jsonPath: '.status.appliedMembers',
    description: 'monitors that use the newest assignment',
  },
  {
    name: 'Available',
    type: 'string',
    jsonPath: status('Available'),
    description: 'at least one monitor is ready',
  },
  { name: 'Degraded', type: 'string', jsonPath: status('Degraded'), description: 'something is wrong' },
  {
    name: 'Reason',
    type: 'string',
    jsonPath: '.status.conditions[?(@.type=="Degraded")].reason',
    description: 'what is wrong',
  },
  { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp', description: 'time since creation' },
  {
    name: 'Revision',
    type: 'integer',
    jsonPath: '.status.revision',
    description: 'revision of the assignment',
    priority: 1,
  },
  {
    name: 'Coverage',
    type: 'string',
    jsonPath: status('CoverageComplete'),
    description: 'every cachegroup of the CDN is polled',
    priority: 1,
  },
  {
    name: 'TrafficOps',
    type: 'string',
    jsonPath: status('TrafficOpsReachable'),
    description: 'Traffic Ops or the CDN file is usable',
    priority: 1,
  },
  {
    name: 'Paused',
    type: 'boolean',
    jsonPath: '.spec.paused',
    description: 'reconciliation is paused',
    priority: 1,
  },
  {
    name: 'Up-to-date',
    type: 'integer',
    jsonPath: '.status.updatedReplicas',
    description: 'pods that do not have to be replaced',
  },
  {
    name: 'Farthest-km',
    type: 'integer',
    jsonPath: '.status.farthestCachegroup.km',
    description: 'distance to the farthest cachegroup that the group polls',
    priority: 1,
  },
  {
    name: 'Source',
    type: 'string',
    jsonPath: '.status.conditions[?(@.type=="TrafficOpsReachable")].reason',
    description: 'state of Traffic Ops or the CDN file',
  },
];

const rules: readonly Rule[] = [
  {
    rule: "self.metadata.name.size() <= 40 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",
    message:
      'the name of a group must have 40 characters at most, letters, digits and -, and begin with a letter: pods and Services are named after it',
  },
];

/** The CustomResourceDefinition of groups of monitors: `crds/trafficmonitorgroups.yaml`. */
export function customResourceDefinition() {
  const spec = definitionSpec();
  const annotations = {
    // The chart compares this, to find out whether a CRD that kubectl has applied equals its own.
    [`${API_GROUP}/spec-hash`]: createHash('sha256').update(JSON.stringify(spec)).digest('hex').slice(0, 16),
    // After `kubectl replace`, a release no longer renders its CRD, and Helm would delete it with all groups.
    'helm.sh/resource-policy': 'keep',
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${PLURAL}.${API_GROUP}`, annotations },
    spec,
  };
}

function definitionSpec() {
  return {
    group: API_GROUP,
    scope: 'Namespaced',
    names: {
      plural: PLURAL,
      singular: KIND.toLowerCase(),
      kind: KIND,
      listKind: `${KIND}List`,
      shortNames: ['tmg'],
      categories: ['trafficcontrol'],
    },
    versions: [
      {
        name: API_VERSION,
        served: true,
        storage: true,
        additionalPrinterColumns: columns,
        selectableFields: [{ jsonPath: '.spec.cdn' }],
        subresources: {
          status: {},
          scale: {
            specReplicasPath: '.spec.replicas',
            statusReplicasPath: '.status.replicas',
            labelSelectorPath: '.status.selector',
          },
        },
        schema: {
          openAPIV3Schema: {
            type: 'object',
            description:
              'A group of Traffic Monitors that polls its share of the caches of a CDN. Groups of one CDN share its cachegroups.',
            required: ['spec'],
            properties: {
              apiVersion: { type: 'string' },
              kind: { type: 'string' },
              metadata: { type: 'object' },
              spec: openApi(specSchema),
              status: openApi(statusSchema),
            },
            'x-kubernetes-validations': rules,
          },
        },
      },
    ],
  };
}
