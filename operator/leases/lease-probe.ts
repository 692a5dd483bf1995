import type { KubeApi } from '../../common/kube/api.ts';
import { LEASES, type Lease, type Stored } from '../../common/kube/objects.ts';
import type { Log } from '../../common/log.ts';
import { decodeLeaseReport } from './lease-report.ts';
import type { Liveness } from './liveness.ts';

export interface LeaseProbeOptions {
  readonly api: KubeApi;
  readonly namespace: string;
  readonly labelSelector: string;
  readonly liveness: Liveness;
  readonly log: Log;
  /** Gets each Lease as it is now. */
  readonly onLease: (lease: Stored<Lease>) => void;
  /** Called if the watch has missed renewals. */
  readonly onMissed: () => void;
  /** Monotonic time. */
  readonly nowMs: () => number;
}

/** After this many renewal intervals without a watch event, the Leases are listed once per interval. */
const SILENT_RENEWALS = 1.5;

/**
 * Lists the Leases directly when no renewals arrive, to find out what has failed: the monitors, the watch or
 * the API server.
 */
export class LeaseProbe {
  readonly #options: LeaseProbeOptions;
  #nextMs = 0;

  constructor(options: LeaseProbeOptions) {
    this.#options = options;
  }

  /** Must be called often. */
  async tick(): Promise<void> {
    const { liveness } = this.#options;
    const nowMs = this.#options.nowMs();
    if (nowMs < this.#nextMs || liveness.blindMs(nowMs) < SILENT_RENEWALS * liveness.renewalMs) return;
    if (![...liveness.members].some((member) => liveness.isLive(member, nowMs))) return;
    this.#nextMs = Number.POSITIVE_INFINITY;
    await this.#check();
    this.#nextMs = this.#options.nowMs() + liveness.renewalMs;
  }

  async #check(): Promise<void> {
    const { api, namespace, labelSelector, liveness, log, onLease, onMissed, nowMs } = this.#options;
    try {
      const { items } = await api.list(LEASES, {
        namespace,
        labelSelector,
        deadlineMs: liveness.renewalMs * 2,
      });
      const isRenewed = ({ metadata, spec }: Stored<Lease>): boolean => {
        const known = liveness.of(metadata.name)?.report.renewTime;
        return known !== undefined && decodeLeaseReport({ metadata, spec: spec ?? {} })?.renewTime !== known;
      };
      const missed = items.filter(isRenewed).length;
      liveness.confirm(nowMs());
      for (const lease of items) onLease(lease);
      if (missed === 0) return;
      log.warning(`the watch of Leases has missed ${missed} renewals: reopening all watches`);
      onMissed();
    } catch {
      // The API server is unreachable, which the watches report. Until it is back, no monitor counts as dead.
    }
  }
}
