import { decodeAssignment } from '../../common/assignment/decode-document.ts';
import { microTime } from '../../common/kube/objects.ts';
import { until } from '../../common/testing/waiting.ts';
import type { KubeObject, Rest } from './rest.ts';

export interface SimulatedMembersOptions {
  /** The renewal interval of Leases, and the maximum age of the revisions in them. */
  readonly renewEveryMs: number;
  /**
   * The source of the applied revision: the documents, as for real monitors, or the status of the group.
   * The status is written later than the documents, but is small enough to be read for hundreds of groups.
   */
  readonly revisionsFrom: 'documents' | 'statuses';
}

/**
 * Replaces the monitors of a namespace where no pods run. It renews every Lease that the operator has
 * created, reports that the assignment is applied and polled, and can die and come back on demand.
 */
export class SimulatedMembers {
  readonly #rest: Rest;
  readonly #namespace: string;
  readonly #options: SimulatedMembersOptions;
  readonly #dead = new Set<string>();
  /** Members that have applied the assignment, but have not polled its new caches. */
  readonly #slow = new Set<string>();
  /** Group → the cachegroups that its monitors cannot reach. */
  readonly #unreachable = new Map<string, readonly string[]>();
  /** The existing Leases, and the revision of each group's document. */
  #known: { readonly leases: readonly KubeObject[]; readonly revisions: ReadonlyMap<string, number> } = {
    leases: [],
    revisions: new Map(),
  };
  #timer: NodeJS.Timeout | null = null;
  /** The number of completed rounds of renewals. */
  #rounds = 0;
  #renewing: Promise<void> = Promise.resolve();

  constructor(rest: Rest, namespace: string, options: Partial<SimulatedMembersOptions> = {}) {
    this.#rest = rest;
    this.#namespace = namespace;
    this.#options = { renewEveryMs: 1000, revisionsFrom: 'documents', ...options };
  }

  start(): void {
    const { renewEveryMs } = this.#options;
    // Never all at the same time, like real monitors.
    const turns = Math.max(1, Math.round(renewEveryMs / 1000));
    let turn = 0;
    this.#timer = setInterval(() => {
      turn = (turn + 1) % turns;
      this.#renewing = this.#renewing.then(() => this.#renewEvery(turns, turn));
    }, renewEveryMs / turns);
  }

  async stop(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    await this.#renewing;
  }

  /** All monitors whose names begin with `prefix` stop renewing their Leases. */
  die(prefix: string): void {
    this.#dead.add(prefix);
  }

  revive(prefix: string): void {
    this.#dead.delete(prefix);
  }

  /** All monitors whose names begin with `prefix` do not finish polling new caches. */
  slowDown(prefix: string): void {
    this.#slow.add(prefix);
  }

  speedUp(prefix: string): void {
    this.#slow.delete(prefix);
  }

  /** The monitors of the group report that they cannot reach these cachegroups. */
  block(group: string, cachegroups: readonly string[]): void {
    this.#unreachable.set(`tm-${group}`, cachegroups);
  }

  /** Waits until each live monitor has renewed its Lease this many times more. */
  async untilRenewed(times: number): Promise<void> {
    // The round under way may have begun before this call.
    const enough = this.#rounds + times + 1;
    await until(`${times} renewals by all monitors`, () => this.#rounds >= enough);
  }

  async #renewEvery(turns: number, turn: number): Promise<void> {
    const base = `/apis/coordination.k8s.io/v1/namespaces/${this.#namespace}/leases`;
    try {
      if (turn === 0) {
        const leases = await this.#rest.list(`${base}?labelSelector=trafficcontrol.cdn%2Fgroup`);
        this.#known = { leases, revisions: await this.#revisions() };
      }
      const all = this.#known.leases
        .filter((_, index) => index % turns === turn)
        .map((lease) => this.#renew(base, lease, this.#known.revisions));
      await Promise.allSettled(all);
      if (turn === turns - 1) this.#rounds += 1;
    } catch {
      // The API server is down, or a Lease is deleted: like a real monitor, it continues and renews again
      // when it can.
    }
  }

  /** The revision in each ConfigMap, by its name. */
  async #revisions(): Promise<Map<string, number>> {
    if (this.#options.revisionsFrom === 'statuses') {
      const groups = await this.#rest.list(
        `/apis/trafficcontrol.cdn/v1alpha1/namespaces/${this.#namespace}/trafficmonitorgroups`,
      );
      return new Map(
        groups.map(({ metadata, status }) => [
          `tm-${metadata.name}`,
          (status as { revision?: number } | undefined)?.revision ?? 0,
        ]),
      );
    }
    const maps = await this.#rest.list(
      `/api/v1/namespaces/${this.#namespace}/configmaps?labelSelector=trafficcontrol.cdn%2Fgroup`,
    );
    return new Map(maps.map((map) => [map.metadata.name, revisionIn(map)]));
  }

  async #renew(
    base: string,
    { metadata }: KubeObject,
    revisions: ReadonlyMap<string, number>,
  ): Promise<void> {
    const { name } = metadata;
    if ([...this.#dead].some((prefix) => name.startsWith(prefix))) return;
    const group = name.replace(/-\d+$/, '');
    const revision = revisions.get(group) ?? 0;
    const isSlow = [...this.#slow].some((prefix) => name.startsWith(prefix));
    await this.#rest.mergePatch(`${base}/${name}`, {
      metadata: {
        annotations: {
          'trafficcontrol.cdn/applied-revision': String(revision),
          'trafficcontrol.cdn/ready': 'true',
          'trafficcontrol.cdn/unreachable': JSON.stringify(this.#unreachable.get(group) ?? []),
          'trafficcontrol.cdn/unreachable-holder': name,
          ...(isSlow ? {} : { 'trafficcontrol.cdn/polled-revision': String(revision) }),
        },
      },
      spec: { holderIdentity: name, leaseDurationSeconds: 10, renewTime: microTime(Date.now()) },
    });
  }
}

function revisionIn(map: KubeObject): number {
  const text = (map['data'] as Readonly<Record<string, string>> | undefined)?.['assignment.json'];
  return text === undefined ? 0 : decodeAssignment(text).revision;
}
