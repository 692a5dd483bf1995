import type { KubeObject, Stored } from '../../../common/kube/objects.ts';
import type { PodObject } from '../../kube/kinds.ts';

/**
 * `old`: made from an earlier template. Without `ready`, it does not serve; `unreachable`: Kubernetes does not reach its
 * node; `waiting`: its monitor runs; `older`: made from a template before that one.
 */
export type PodState =
  | 'ready'
  | 'starting'
  | 'ending, ready'
  | 'old, ready'
  | 'old'
  | 'old, unreachable'
  | 'old, waiting'
  | 'older, waiting'
  | 'older, ready'
  | 'missing';

/** A StatefulSet whose last change Kubernetes has seen, and its pods. */
export function podsOfGroup(group: string, states: readonly PodState[], { isSeen = true } = {}) {
  const ready = states.filter((state) => /^(old(er)?, )?ready$/.test(state)).length;
  const live = {
    metadata: { name: `tm-${group}`, uid: group, generation: 2 },
    spec: { replicas: states.length },
    status: { observedGeneration: isSeen ? 2 : 1, updateRevision: 'new', availableReplicas: ready },
  } as unknown as Stored<KubeObject>;
  const pods = states.flatMap((state, ordinal) =>
    state === 'missing' ? [] : [podOf(`tm-${group}-${ordinal}`, state)],
  );
  return { live, pods };
}

function podOf(name: string, state: PodState): Stored<PodObject> {
  const revision = /^old(er)?/.exec(state)?.[0] ?? 'new';
  return {
    metadata: {
      name,
      uid: `${name} ${state}`,
      resourceVersion: '1',
      creationTimestamp: `2099-01-0${revision === 'older' ? 1 : 2}T00:00:00Z`,
      labels: { 'controller-revision-hash': revision },
      ...(state.startsWith('ending') ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {}),
    },
    spec: { nodeName: 'node-1' },
    status: {
      phase: /ready|unreachable|waiting/.test(state) ? 'Running' : 'Pending',
      conditions: [{ type: 'Ready', status: state.includes('ready') ? 'True' : 'False' }],
      containerStatuses: [{ ready: /ready|unreachable/.test(state) }],
    },
  };
}
