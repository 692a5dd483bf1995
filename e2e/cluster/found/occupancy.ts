import fs from 'node:fs';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { load } from 'js-yaml';
import type { KubeObject, Rest } from '../../api/rest.ts';

const ourDefinition = path.join(import.meta.dirname, '../../../crds/trafficmonitorgroups.yaml');
export const definitionPath =
  '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/trafficmonitorgroups.trafficcontrol.cdn';
export const allGroups = '/apis/trafficcontrol.cdn/v1alpha1/trafficmonitorgroups';
const operators =
  '/apis/apps/v1/deployments?labelSelector=app.kubernetes.io%2Fname%3Dtraffic-monitor-operator';

/**
 * Checks that the cluster does not already run this operator.
 * @returns true if the CRD must be installed
 * @throws {Error} listing the objects in use
 */
export async function needsDefinition(admin: Rest): Promise<boolean> {
  const definition = await admin.get(definitionPath);
  const groups = definition === null ? [] : await admin.list(allGroups);
  const found = [
    ...(await admin.list(operators)).map((one) => `operator ${named(one)}`),
    ...groups.map((one) => `TrafficMonitorGroup ${named(one)}`),
  ];
  if (found.length > 0)
    throw new Error(
      `it is in use: ${found.slice(0, 5).join(', ')}${found.length > 5 ? ', …' : ''}. ` +
        'Nothing was changed. Use another cluster, or delete the namespace of an earlier run (tmo-e2e-…)',
    );
  if (definition !== null && !isOurs(definition))
    throw new Error(
      `${definition.metadata.name} is installed in another version than the one in crds/, so the tests would be meaningless. ` +
        'Nothing was changed. Delete the CRD if it is unused, or apply the one in crds/',
    );
  return definition === null;
}

const named = ({ metadata }: KubeObject): string => `${metadata.namespace}/${metadata.name}`;

interface DefinitionSpec {
  readonly versions: readonly { readonly name: string; readonly schema: unknown }[];
}

/** Compares only the schemas, because the API server adds fields elsewhere. */
function isOurs({ spec, metadata }: KubeObject): boolean {
  const ours = load(fs.readFileSync(ourDefinition, 'utf8')) as { readonly spec: DefinitionSpec };
  const schemas = ({ versions }: DefinitionSpec): unknown =>
    versions.map(({ name, schema }) => ({ name, schema }));
  return (
    metadata['deletionTimestamp'] === undefined &&
    isDeepStrictEqual(schemas(spec as DefinitionSpec), schemas(ours.spec))
  );
}
