import assert from 'node:assert/strict';
import type { V1PodTemplateSpec } from '@kubernetes/client-node';
import { loadAll } from 'js-yaml';
import type { KubeObject } from '../api/rest.ts';
import type { Values } from './helm.ts';

const url = 'https://traffic-ops.example.net';
export const trafficOps = { url, existingSecret: 'traffic-ops' };
/** The values that every release needs. */
export const minimal: Values = { cdn: 'my-cdn', trafficOps };
/** A cachegroup. */
export const location = 'cg-london';

/** The objects in the output of `helm template`. */
export const objectsIn = (manifests: string): readonly KubeObject[] =>
  (loadAll(manifests) as (KubeObject | null)[]).filter((object) => object !== null);

/** The spec of the first object of this kind. */
export function specOf(kind: string, objects: readonly KubeObject[]): unknown {
  const found = objects.find((object) => object.kind === kind);
  assert.ok(found !== undefined, kind);
  return found['spec'];
}

/** The pods of the operator, of the Jobs and of the test, by the name of their first container. */
export function podsIn(objects: readonly KubeObject[]): ReadonlyMap<string, V1PodTemplateSpec> {
  const pods = objects.flatMap((object): V1PodTemplateSpec[] => {
    if (object.kind === 'Pod') return [object as V1PodTemplateSpec];
    const { template } = (object['spec'] ?? {}) as { readonly template?: V1PodTemplateSpec };
    return template === undefined ? [] : [template];
  });
  return new Map(pods.map((pod) => [pod.spec?.containers[0]?.name ?? '', pod]));
}
