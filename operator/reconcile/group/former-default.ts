import { tryParseJson } from '../../../common/json/fields.ts';
import { ApiError } from '../../../common/kube/api-error.ts';
import type { FieldManagers } from '../../../common/kube/encoding.ts';
import type { Stored } from '../../../common/kube/objects.ts';
import type { TrafficMonitorGroup } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { GROUPS } from '../../kube/kinds.ts';
import { FIELD_MANAGER } from '../../resources/names.ts';
import type { OperatorContext } from '../operator-context.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/**
 * Returns true if a stored `statPolling` is known to be a default of the API server. Server-side apply leaves a default
 * without a manager. Other writes own the defaults too, and only client-side apply records what the user wrote.
 */
export function isDefaulted(managers: FieldManagers['managedFields'] = [], lastApplied?: string): boolean {
  const owning = (field: string) =>
    managers.filter(({ fieldsV1 }) => fieldsV1?.['f:spec']?.[`f:${field}`] !== undefined);
  // Every manifest has `cdn`. Without a manager for it, the managers have been reset.
  const authors = owning('cdn');
  const { spec } = (tryParseJson(lastApplied) ?? {}) as { spec?: { statPolling?: unknown } | null };
  if (authors.length === 0 || spec?.statPolling !== undefined) return false;
  return owning('statPolling').every((one) => spec && one.operation === 'Update' && authors.includes(one));
}

/** Removes the `statPolling: false` that the CRD of 0.5.0 and before has stored in every group that did not set it. */
export class FormerDefault {
  readonly #context: Pick<OperatorContext, 'api' | 'log'>;
  /** The version of each group's spec that needs no further request. */
  readonly #checked = new Map<string, string>();

  constructor(context: Pick<OperatorContext, 'api' | 'log'>) {
    this.#context = context;
  }

  /** Returns true if it has changed the group. It fails with a conflict if the group has changed meanwhile. */
  async remove(
    key: string,
    { metadata, spec }: Stored<TrafficMonitorGroup>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { name, namespace = '', uid, generation, resourceVersion, annotations } = metadata;
    const version = `${uid} ${generation}`;
    if (spec.statPolling !== false || this.#checked.get(key) === version) return false;
    const { api, log } = this.#context;
    const { managedFields } = await api.getManagers(GROUPS, { name, namespace });
    if (isDefaulted(managedFields, annotations?.[LAST_APPLIED])) {
      const patch = { metadata: { resourceVersion }, spec: { statPolling: null } };
      const options = { fieldManager: FIELD_MANAGER, signal };
      const patched = await api
        .mergePatch(GROUPS, { name, namespace }, patch, options)
        .catch((error: unknown) => {
          // A policy that forbids the change must not block the group's other writes.
          if (!(error instanceof ApiError && [400, 403, 422].includes(error.code))) throw error;
          log
            .about(GROUPS.kind, key)
            .warning(
              `cannot remove the old default spec.statPolling false: ${error.message}; limits on statistics stay unchecked; remove the field yourself`,
            );
          return null;
        });
      // A CRD that has not been updated fills the default in again.
      if (patched !== null && patched.spec.statPolling === undefined) return true;
    }
    this.#checked.set(key, version);
    return false;
  }

  forget(key: string): void {
    this.#checked.delete(key);
  }
}
