import type { V1StatefulSet } from '@kubernetes/client-node';
import type { ConfigMap } from '../../common/kube/objects.ts';
import { CONFIG_MAPS } from '../../common/kube/resource.ts';
import type { ClusterCache } from '../cluster-cache.ts';
import type { Wire } from '../kube/wire.ts';
import { ACCESS_ANNOTATION } from '../resources/config-map.ts';
import type { GroupPlan, TrafficOpsAccess } from '../resources/group-plan.ts';
import { OPS_CFG } from '../resources/monitor-files.ts';
import { groupObjectName } from '../resources/names.ts';
import { CREDENTIALS_VOLUME, OPS_CFG_ANNOTATION } from '../resources/pod-template.ts';
import { runningPods } from './running-pods.ts';

type Place = Pick<GroupPlan, 'namespace' | 'name'>;

/** Returns the Traffic Ops access that a group was last allowed, or null if there is none yet. */
export function accessInForce(
  world: Pick<ClusterCache, 'storeOf' | 'pods'>,
  place: Place,
): TrafficOpsAccess | null {
  const map = configMapOf(world, place);
  const recorded = parsed<TrafficOpsAccess>(map?.metadata?.annotations?.[ACCESS_ANNOTATION]);
  return recorded ?? accessOfPods(runningPods(world, place).live as Wire<V1StatefulSet> | undefined, map);
}

/**
 * Returns the ConfigMap's `traffic_ops.cfg` while pods of an earlier release still read it there, otherwise
 * undefined. It must not change: if such a pod restarts, it sends its credentials to the URL in this file.
 */
export function oldOpsCfg(world: Pick<ClusterCache, 'storeOf' | 'pods'>, place: Place): string | undefined {
  const { live, pods } = runningPods(world, place);
  const template = (live as Wire<V1StatefulSet> | undefined)?.spec?.template;
  const isRead = [...pods, ...(template === undefined ? [] : [template])].some(
    ({ metadata }) => metadata?.annotations?.[OPS_CFG_ANNOTATION] === undefined,
  );
  return isRead ? configMapOf(world, place)?.data?.[OPS_CFG] : undefined;
}

/** Reads the access from the pod template, for ConfigMaps of earlier releases and for deleted ones. */
function accessOfPods(
  set: Wire<V1StatefulSet> | undefined,
  map: ConfigMap | undefined,
): TrafficOpsAccess | null {
  const { metadata, spec } = set?.spec?.template ?? {};
  const cfg = parsed<Pick<TrafficOpsAccess, 'url' | 'insecure'>>(
    metadata?.annotations?.[OPS_CFG_ANNOTATION] ?? map?.data?.[OPS_CFG],
  );
  const sources = spec?.volumes?.find(({ name }) => name === CREDENTIALS_VOLUME)?.projected?.sources ?? [];
  const secretName = sources.find(({ secret }) => secret !== undefined)?.secret?.name;
  const ca = sources.find(({ configMap }) => configMap !== undefined)?.configMap;
  if (secretName === undefined || cfg === null) return null;
  return {
    url: cfg.url,
    secretName,
    insecure: cfg.insecure,
    ca: ca?.name === undefined ? null : { name: ca.name, key: ca.items?.[0]?.key ?? '' },
  };
}

function configMapOf(
  world: Pick<ClusterCache, 'storeOf'>,
  { namespace, name }: Place,
): ConfigMap | undefined {
  return world.storeOf(CONFIG_MAPS.kind).get(`${namespace}/${groupObjectName(name)}`);
}

/** Returns null if the text is missing or damaged. */
function parsed<Value>(text: string | undefined): Value | null {
  try {
    return JSON.parse(text ?? 'null') as Value | null;
  } catch {
    return null;
  }
}
