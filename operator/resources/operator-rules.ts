import type { V1PolicyRule } from '@kubernetes/client-node';
import type { Wire } from '../api/wire.ts';

const read = ['get', 'list', 'watch'];
const own = [...read, 'create', 'update', 'patch', 'delete'];

/**
 * All permissions of the operator, only in its own namespace. The chart turns them into a Role. They include
 * the monitors' permissions, because an account cannot grant permissions that it lacks.
 */
export const operatorRules: readonly Wire<V1PolicyRule>[] = [
  {
    apiGroups: ['trafficcontrol.cdn'],
    resources: ['trafficmonitorgroups'],
    // It deletes only retired groups.
    verbs: [...read, 'update', 'patch', 'delete'],
  },
  {
    apiGroups: ['trafficcontrol.cdn'],
    resources: ['trafficmonitorgroups/status', 'trafficmonitorgroups/finalizers'],
    verbs: ['get', 'update', 'patch'],
  },
  { apiGroups: [''], resources: ['configmaps', 'services', 'serviceaccounts'], verbs: own },
  // Credentials of Traffic Ops. The chart puts its own names here. An empty list would allow all Secrets.
  { apiGroups: [''], resources: ['secrets'], resourceNames: ['traffic-ops'], verbs: ['get'] },
  { apiGroups: [''], resources: ['pods'], verbs: read },
  // Takes dead monitors out of the routers' Service.
  { apiGroups: [''], resources: ['pods/status'], verbs: ['patch'] },
  // Replaces monitors after a change.
  { apiGroups: [''], resources: ['pods/eviction'], verbs: ['create'] },
  { apiGroups: ['apps'], resources: ['statefulsets'], verbs: own },
  { apiGroups: ['policy'], resources: ['poddisruptionbudgets'], verbs: own },
  { apiGroups: ['networking.k8s.io'], resources: ['networkpolicies'], verbs: own },
  { apiGroups: ['rbac.authorization.k8s.io'], resources: ['roles', 'rolebindings'], verbs: own },
  { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: own },
  // Records events, and finds out why a pod does not start.
  { apiGroups: ['events.k8s.io'], resources: ['events'], verbs: ['list', 'create', 'patch'] },
  // Detects that the namespace is being deleted, to remove the groups' finalizers.
  { apiGroups: [''], resources: ['namespaces'], verbs: ['get'] },
];
