import type { V1NetworkPolicy } from '@kubernetes/client-node';
import type { Wire } from '../kube/wire.ts';
import type { GroupPlan } from './group-plan.ts';
import { HTTP_PORT } from './monitor-files.ts';
import { cdnSelector, groupObjectName, groupSelector } from './names.ts';
import { ownedMetadata } from './owner.ts';

/**
 * Operators probe silent monitors, and `helm test` requests CrStates. The chart gives their pods this label.
 */
const OPERATOR_SELECTOR = { 'app.kubernetes.io/name': 'traffic-monitor-operator' };

/**
 * Allows incoming connections to the monitor's HTTP port only. Outgoing traffic is not limited, because
 * Traffic Ops may name caches at any address and port.
 */
export function networkPolicy(plan: GroupPlan): Wire<V1NetworkPolicy> {
  const { networkPolicySources: sources = [] } = plan;
  const ours = [cdnSelector(plan.cdn), OPERATOR_SELECTOR].map((matchLabels) => ({
    podSelector: { matchLabels },
  }));
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: ownedMetadata(plan, groupObjectName(plan.name)),
    spec: {
      podSelector: { matchLabels: groupSelector(plan.cdn, plan.name) },
      policyTypes: ['Ingress'],
      ingress: [
        {
          ports: [{ protocol: 'TCP', port: HTTP_PORT }],
          ...(sources.length === 0 ? {} : { from: [...ours, ...sources] }),
        },
      ],
    },
  };
}
