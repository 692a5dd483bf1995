import {
  CONFIG_MAPS,
  type ConfigMap,
  type KubeObject,
  LEASES,
  type Lease,
  type ResourceKind,
  type Stored,
} from '../../common/kube/objects.ts';
import type { Change, Store } from '../../common/kube/store.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import type { Informers } from '../kube/informers.ts';
import { APPLIED_KINDS, GROUPS, PODS, type PodObject } from '../kube/kinds.ts';
import { FIELD_MANAGER, GROUP_LIST_LABEL } from '../resources/names.ts';

export interface ClusterHandlers {
  readonly onGroup: (change: Change<TrafficMonitorGroup>) => void;
  readonly onGroupList: () => void;
  readonly onLease: (change: Change<Lease>) => void;
  readonly onPod: (change: Change<PodObject>) => void;
  /** Called for all other objects that the operator applies. */
  readonly onApplied: (kind: string, change: Change<KubeObject>) => void;
}

/** Selects the objects that the operator created. */
export const MANAGED_SELECTOR = `app.kubernetes.io/managed-by=${FIELD_MANAGER}`;

/** Finds objects by the uid of the group that owns them. */
const OWNER = 'owner';
const indexers = {
  [OWNER]: ({ metadata }: Stored<KubeObject>) =>
    (metadata.ownerReferences ?? []).filter(({ controller }) => controller === true).map(({ uid }) => uid),
};

/** The watched objects of the operator's namespace: all groups, their lists, and all objects with the operator's label. */
export class ClusterCache {
  readonly groups: Store<TrafficMonitorGroup>;
  /** The ConfigMaps in which the chart lists the groups of a release. */
  readonly groupLists: Store<ConfigMap>;
  readonly pods: Store<PodObject>;
  readonly #applied: ReadonlyMap<string, Store<KubeObject>>;

  /** Must be called before the informers start. */
  constructor(informers: Informers, namespace: string, handlers: ClusterHandlers) {
    const everything = { namespace };
    const ours = { namespace, labelSelector: MANAGED_SELECTOR };
    this.groups = informers.add(GROUPS, { selection: everything, onChange: handlers.onGroup });
    const lists = { namespace, labelSelector: GROUP_LIST_LABEL };
    this.groupLists = informers.add(
      CONFIG_MAPS,
      { selection: lists, onChange: handlers.onGroupList },
      'GroupList',
    );
    this.pods = informers.add(PODS, { selection: ours, onChange: handlers.onPod });
    this.#applied = new Map(
      APPLIED_KINDS.map((kind) => [
        kind.kind,
        kind.kind === LEASES.kind
          ? (informers.add(LEASES, {
              selection: ours,
              indexers,
              onChange: handlers.onLease,
            }) as Store<KubeObject>)
          : informers.add(kind as ResourceKind<KubeObject>, {
              selection: ours,
              indexers,
              onChange: (change) => handlers.onApplied(kind.kind, change),
            }),
      ]),
    );
  }

  /**
   * The objects of a kind that the operator applies.
   *
   * @throws {Error} for any other kind
   */
  storeOf(kind: string): Store<KubeObject> {
    const store = this.#applied.get(kind);
    if (store === undefined) throw new Error(`the operator does not watch ${kind}`);
    return store;
  }

  /** Returns the objects of a kind that the group with this uid owns. */
  ownedBy(uid: string, kind: string): Stored<KubeObject>[] {
    return this.storeOf(kind).find(OWNER, uid);
  }
}
