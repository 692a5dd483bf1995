/** The last good pod template of a group, and the progress of the rollout that replaces it. */
import type { V1ConfigMap, V1StatefulSetSpec } from '@kubernetes/client-node';
import Type from 'typebox';
import { Check } from 'typebox/value';
import { tryParseJson } from '../../common/json/fields.ts';
import type { ConfigMap } from '../../common/kube/objects.ts';
import type { Wire } from '../api/wire.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import { ownedMetadata, rolloutRecordName } from '../resources/names.ts';

/** The parts of a StatefulSet from which Kubernetes creates a pod. */
export type Templates = Pick<Wire<V1StatefulSetSpec>, 'template' | 'volumeClaimTemplates'>;

/** Stored in clusters, so later releases must read it. */
export interface RolloutRecord {
  /** Missing if pods are replaced before the template has ever changed, or before it has ever run. */
  readonly lastGood?: Templates;
  /** The hash of the template that the spec asks for. */
  readonly wanted: string;
  /**
   * The members that are getting the wanted template → the uid of their old pod, if any. In a pending rollout, a member
   * is listed until its new pod exists, and otherwise until that works.
   */
  readonly replacing: Readonly<Record<string, string>>;
  /** A working monitor of the wanted template covers for these members. */
  readonly isCovered: boolean;
}

const KEY = 'rollout.json';

const outline = Type.Object({
  lastGood: Type.Optional(Type.Object({ template: Type.Object({ spec: Type.Object({}) }) })),
  wanted: Type.String(),
  replacing: Type.Record(Type.String(), Type.String()),
  isCovered: Type.Boolean(),
});

/** The record has its own ConfigMap, because a StatefulSet is sometimes recreated. */
export function rolloutConfigMap(plan: GroupPlan, record: RolloutRecord): Wire<V1ConfigMap> {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: ownedMetadata(plan, rolloutRecordName(plan.name)),
    data: { [KEY]: JSON.stringify(record) },
  };
}

/** Each reconcile reads the records of many groups. */
const decoded = new WeakMap<ConfigMap, RolloutRecord | undefined>();

/** Returns undefined if the ConfigMap is missing or damaged. */
export function readRolloutRecord(map: ConfigMap | undefined): RolloutRecord | undefined {
  if (map === undefined) return undefined;
  if (!decoded.has(map)) decoded.set(map, decode(map.data?.[KEY] ?? ''));
  return decoded.get(map);
}

function decode(text: string): RolloutRecord | undefined {
  const value = tryParseJson(text);
  return Check(outline, value) ? (value as RolloutRecord) : undefined;
}
