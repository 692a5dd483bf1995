import { type Clock, monotonicClock, systemClock } from '../../common/clock.ts';
import type { CallOptions, KubeApi } from '../../common/kube/api.ts';
import { AbandonedError, isNotFound } from '../../common/kube/api-error.ts';
import { LEASES } from '../../common/kube/resource.ts';
import type { Log } from '../../common/log.ts';
import { LogThrottle } from '../../common/log-throttle.ts';
import { messageOf } from '../../common/message-of.ts';
import { leaseSpec, type MemberReport, reportMeta } from './member-report.ts';

export interface MemberLeaseOptions {
  readonly api: KubeApi;
  readonly namespace: string;
  /** Name of the Lease, which is that of the pod. */
  readonly name: string;
  /** Identifies this process: name and start time. */
  readonly holder: string;
  /** The report to write; null: there is none yet, so no Lease is written. */
  readonly report: () => MemberReport | null;
  /** The operator treats the monitor as dead after this long without a renewal. */
  readonly leaseMs: number;
  readonly log: Log;
  readonly clock?: Clock;
  /** Milliseconds since 1970. */
  readonly wallNow?: () => number;
}

/** Longest time between two renewals. */
const RENEW_EVERY_MS = 2000;

/** For the last renewal: the pod has to end within its grace period. */
const LAST_DEADLINE_MS = 1000;

/** Renews the monitor's own Lease. A failure never stops the polls, and is logged when its reason changes. */
export class MemberLease {
  readonly #options: MemberLeaseOptions;
  readonly #clock: Clock;
  readonly #renewEveryMs: number;
  readonly #stop = new AbortController();
  /** The same problem is logged once, until renewals work again. */
  readonly #notices = new LogThrottle(Number.POSITIVE_INFINITY);
  #wake = new AbortController();
  #running: Promise<void> | null = null;

  constructor(options: MemberLeaseOptions) {
    this.#options = options;
    this.#clock = options.clock ?? monotonicClock;
    this.#renewEveryMs = Math.min(RENEW_EVERY_MS, Math.round(options.leaseMs / 5));
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /** Renews now, not when the next renewal is due, because something important has changed. */
  renewNow(): void {
    this.#wake.abort();
  }

  /** Stops after a last renewal with the present state, which takes a second at most. */
  async stop(): Promise<void> {
    this.#stop.abort();
    this.#wake.abort();
    await this.#running;
    if (this.#running !== null) await this.#renew({ deadlineMs: LAST_DEADLINE_MS });
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const startMs = this.#clock.now();
      // Created before the renewal, so that a `renewNow` during the renewal causes another one.
      this.#wake = new AbortController();
      await this.#renew({ deadlineMs: 2 * this.#renewEveryMs, signal: this.#stop.signal });
      if (this.#stop.signal.aborted) return;
      const leftMs = this.#renewEveryMs - (this.#clock.now() - startMs);
      if (leftMs > 0) await this.#clock.sleep(leftMs, this.#wake.signal);
    }
  }

  async #renew(call: CallOptions): Promise<void> {
    const { log, namespace, name } = this.#options;
    const lease = `Lease ${namespace}/${name}`;
    try {
      await this.#write(call);
      if (this.#notices.reset(lease)) log.info(`${lease}: renewed again`);
    } catch (error) {
      if (error instanceof AbandonedError) return;
      const trouble = messageOf(error);
      if (!this.#notices.shouldLog(lease, trouble, this.#clock.now())) return;
      log.warning(
        `${lease}: not renewed: ${trouble}; polling and serving go on, but the operator may treat this monitor as dead; next try in ${this.#renewEveryMs / 1000} s`,
      );
    }
  }

  async #write(call: CallOptions): Promise<void> {
    const { api, namespace, name, holder, report, leaseMs, wallNow = systemClock.now } = this.#options;
    const said = report();
    if (said === null) return;
    const spec = leaseSpec(holder, leaseMs, wallNow());
    const metadata = reportMeta(said);
    try {
      await api.mergePatch(LEASES, { namespace, name }, { metadata, spec }, call);
    } catch (error) {
      if (!isNotFound(error)) throw error;
      await api.create(LEASES, { metadata: { ...metadata, namespace, name }, spec }, call);
    }
  }
}
