import { isDeepStrictEqual } from 'node:util';
import { keyOf, type Stored } from '../../../common/kube/objects.ts';
import type {
  TrafficMonitorGroup,
  TrafficMonitorGroupStatus,
} from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { GROUPS } from '../../kube/kinds.ts';
import { FIELD_MANAGER } from '../../resources/names.ts';
import type { Condition } from '../conditions.ts';
import type { OperatorContext } from '../operator-context.ts';
import { Announcer } from './announcer.ts';

type Group = Stored<TrafficMonitorGroup>;

/** A merge patch removes only the fields that it sets to null. */
const OPTIONAL_FIELDS = {
  farthestCachegroup: null,
  operatorSettingsHash: null,
  retired: null,
  site: null,
  stall: null,
};

interface Written {
  /** The version in the cache at the time of the write. */
  readonly cachedVersion: string;
  /** The version that the write created. */
  readonly version: string;
  readonly status: TrafficMonitorGroupStatus;
}

/** Writes the status of groups if it has changed, and logs and records the changes of their conditions. */
export class StatusWriter {
  readonly #context: OperatorContext;
  readonly #announcer: Announcer;
  /** Key → the last write. It counts until the watch reports a newer version. */
  readonly #written = new Map<string, Written>();

  constructor(context: OperatorContext) {
    this.#context = context;
    this.#announcer = new Announcer(context);
  }

  /** @param key `namespace/name` of a group that is gone */
  forget(key: string): void {
    this.#written.delete(key);
    this.#announcer.forget(key);
  }

  /** Returns the newest known status of a group. */
  current(group: Group): TrafficMonitorGroupStatus {
    return this.#unseenWrite(group)?.status ?? group.status ?? {};
  }

  /**
   * Writes only to the known version of the group: a newer one may be another group of the same name.
   *
   * @throws {ApiError} a conflict if the group has changed, or 404 if it is gone
   */
  async write(
    group: Group,
    status: TrafficMonitorGroupStatus & { readonly conditions: readonly Condition[] },
    signal: AbortSignal,
  ): Promise<void> {
    const before = this.current(group);
    if (!isDeepStrictEqual(status, before)) await this.#patch(group, status, signal);
    this.#announcer.announce(group, before.conditions ?? [], status.conditions);
  }

  async #patch(group: Group, status: TrafficMonitorGroupStatus, signal: AbortSignal): Promise<void> {
    const { name, namespace = '', resourceVersion: cachedVersion } = group.metadata;
    const resourceVersion = this.#unseenWrite(group)?.version ?? cachedVersion;
    const site = status.site === undefined ? {} : { site: { certificateExpiry: null, ...status.site } };
    const { metadata } = await this.#context.statusApi.mergePatch(
      GROUPS,
      { name, namespace },
      { metadata: { resourceVersion }, status: { ...OPTIONAL_FIELDS, ...status, ...site } },
      { subresource: 'status', fieldManager: FIELD_MANAGER, signal },
    );
    this.#written.set(keyOf(group), { cachedVersion, version: metadata.resourceVersion, status });
  }

  #unseenWrite(group: Group): Written | null {
    const written = this.#written.get(keyOf(group));
    return written?.cachedVersion === group.metadata.resourceVersion ? written : null;
  }
}
