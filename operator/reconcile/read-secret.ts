import { isForbidden } from '../../common/kube/api-error.ts';
import type { KubeObject } from '../../common/kube/objects.ts';
import type { ResourceKind } from '../../common/kube/resource.ts';
import type { OperatorContext } from './operator-context.ts';

/** Returns the text of a key, or undefined if there is no such key. */
export type SecretReader = (key: string) => string | undefined;

interface Secret extends KubeObject {
  /** Base64. */
  readonly data?: Readonly<Record<string, string>>;
}

const SECRETS: ResourceKind<Secret> = {
  apiVersion: 'v1',
  kind: 'Secret',
  plural: 'secrets',
  scope: 'namespaced',
};

/** @throws {Error} if the operator has no right to read this Secret */
export async function readSecret(
  { api, settings }: Pick<OperatorContext, 'api' | 'settings'>,
  name: string,
  signal: AbortSignal,
): Promise<SecretReader> {
  const { namespace } = settings;
  try {
    const { data = {} } = await api.get(SECRETS, { namespace, name }, { signal });
    return (key) => (data[key] === undefined ? undefined : Buffer.from(data[key], 'base64').toString('utf8'));
  } catch (error) {
    if (!isForbidden(error)) throw error;
    throw new Error(
      `the operator may not read Secret ${namespace}/${name}: add its name to trafficOps.otherSecrets in the values of the chart`,
    );
  }
}
