import type { Reach } from '../../../common/assignment/reach.ts';
import type { CachegroupName, CdnName, GroupName } from '../../../common/ids.ts';
import type { CallOptions, KubeApi } from '../../../common/kube/api.ts';
import { AbandonedError, isNotFound } from '../../../common/kube/api-error.ts';
import { LEASES, type Lease, labelValue, microTime, type ObjectMeta } from '../../../common/kube/objects.ts';
import { type Log, LogThrottle, messageOf } from '../../../common/log.ts';
import { truncated } from '../../../common/message-text.ts';
import type { SiteStatus } from '../../../common/sites/site-status.ts';
import { type Clock, monotonicClock, systemClock } from '../../../common/time.ts';

export interface MemberLeaseOptions {
  readonly api: KubeApi;
  readonly namespace: string;
  /** Name of the Lease, which is the pod's name. */
  readonly name: string;
  /** Identifies this process: name and start time. */
  readonly holder: string;
  /** Returns the report to write, or null if there is none yet. No Lease is written then. */
  readonly report: () => MemberReport | null;
  /** The operator treats the monitor as dead after this long without a renewal. */
  readonly leaseMs: number;
  readonly log: Log;
  readonly clock?: Clock;
  /** Returns ms since the epoch. */
  readonly wallNow?: () => number;
}

const MAX_RENEW_INTERVAL_MS = 2000;

/** The final renewal must be quick, because the pod has to stop within its grace period. */
const FINAL_DEADLINE_MS = 1000;

/** A monitor that has been ready for this long has probed every cachegroup and heard the other groups. */
const PATHS_KNOWN_AFTER_MS = 60_000;

/** Renews the monitor's own Lease. A failure never stops the polls, and is logged when its reason changes. */
export class MemberLease {
  readonly #options: MemberLeaseOptions;
  readonly #clock: Clock;
  readonly #renewIntervalMs: number;
  readonly #stop = new AbortController();
  /** The same problem is logged once, until renewals work again. */
  readonly #logThrottle = new LogThrottle(Number.POSITIVE_INFINITY);
  #wake = new AbortController();
  #running: Promise<void> | null = null;
  #firstReadyMs: number | null = null;

  constructor(options: MemberLeaseOptions) {
    this.#options = options;
    this.#clock = options.clock ?? monotonicClock;
    this.#renewIntervalMs = Math.min(MAX_RENEW_INTERVAL_MS, Math.round(options.leaseMs / 5));
  }

  start(): void {
    this.#running ??= this.#run();
  }

  /** Renews immediately, for an important change. */
  renewNow(): void {
    this.#wake.abort();
  }

  /** Stops after a final renewal with the current state, which takes at most a second. */
  async stop(): Promise<void> {
    this.#stop.abort();
    this.#wake.abort();
    await this.#running;
    if (this.#running !== null) await this.#renew({ deadlineMs: FINAL_DEADLINE_MS });
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      const startMs = this.#clock.now();
      // Created before the renewal, so that a `renewNow` during the renewal causes another one.
      this.#wake = new AbortController();
      await this.#renew({ deadlineMs: 2 * this.#renewIntervalMs, signal: this.#stop.signal });
      if (this.#stop.signal.aborted) return;
      const leftMs = this.#renewIntervalMs - (this.#clock.now() - startMs);
      if (leftMs > 0) await this.#clock.sleep(leftMs, this.#wake.signal);
    }
  }

  async #renew(call: CallOptions): Promise<void> {
    const { log, namespace, name } = this.#options;
    const lease = `Lease ${namespace}/${name}`;
    try {
      await this.#write(call);
      if (this.#logThrottle.reset(lease)) log.info(`${lease}: renewed again`);
    } catch (error) {
      if (error instanceof AbandonedError) return;
      const problem = messageOf(error);
      if (!this.#logThrottle.admit(lease, problem, this.#clock.now())) return;
      log.warning(
        `${lease}: not renewed: ${problem}; polling and serving continue, but the operator may treat this monitor as dead; retrying in ${this.#renewIntervalMs / 1000} s`,
      );
    }
  }

  async #write(call: CallOptions): Promise<void> {
    const { api, namespace, name, holder, report, leaseMs, wallNow = systemClock.now } = this.#options;
    const current = report();
    if (current === null) return;
    const spec = leaseSpec(holder, leaseMs, wallNow());
    const { labels, annotations } = reportMeta(current);
    const reach = current.reach && { [`${PREFIX}/reach`]: reachText(current.reach, holder) };
    const problems = {
      [`${PREFIX}/disk`]: problemText(current.diskProblem ?? '', holder),
      [`${PREFIX}/memory`]: problemText(current.memoryProblem ?? '', holder),
    };
    const metadata = {
      labels,
      annotations: { ...annotations, ...reach, ...problems, ...this.#trackPaths(current) },
    };
    try {
      await api.mergePatch(LEASES, { namespace, name }, { metadata, spec }, call);
    } catch (error) {
      if (!isNotFound(error)) throw error;
      await api.create(LEASES, { metadata: { ...metadata, namespace, name }, spec }, call);
    }
  }

  /**
   * While the paths are unknown, the patch omits the list. The Lease then keeps the last one, even that of
   * the previous process, so that a restart changes nothing for the operator.
   */
  #trackPaths({ notReadyReason, unreachable }: MemberReport): Record<string, string> {
    // The operator reads the list only if this names the Lease's holder.
    const holder = { [`${PREFIX}/unreachable-holder`]: this.#options.holder };
    if (notReadyReason !== null) return holder;
    this.#firstReadyMs ??= this.#clock.now();
    if (this.#clock.now() - this.#firstReadyMs < PATHS_KNOWN_AFTER_MS) return holder;
    return { ...holder, [`${PREFIX}/unreachable`]: limitedList(unreachable) };
  }
}

/** The state that a monitor reports to the operator in its Lease. */
export interface MemberReport {
  readonly cdn: CdnName;
  readonly group: GroupName;
  /** The revision of the assignment in force. */
  readonly appliedRevision: number;
  /** The highest revision for which this monitor has polled all its caches, or 0 if there is none yet. */
  readonly polledRevision: number;
  /** Its cachegroups that are not fully polled yet. */
  readonly unpolled: readonly CachegroupName[];
  /** The cachegroups of any group that this monitor fails to reach while another monitor reaches them. */
  readonly unreachable: readonly CachegroupName[];
  /** Absent without the key `site`, and null until there is a snapshot. */
  readonly site?: SiteStatus | null;
  /** The reason why `/readyz` fails, or null if the monitor is ready. */
  readonly notReadyReason: string | null;
  /**
   * The current problem with Traffic Ops, without secrets, or null if there is none or it has only just
   * begun.
   */
  readonly trafficOpsProblem: string | null;
  readonly reach?: Reach;
  /** The file or folder that it cannot write and the cause. Empty or absent if all is well. */
  readonly diskProblem?: string;
  /** Why it has stopped stat polls that a limit needs. Empty or absent if it has not. */
  readonly memoryProblem?: string;
}

const PREFIX = 'trafficcontrol.cdn';
/** Keeps the Lease small. The reported count includes all cachegroups. */
const MAX_LISTED_CACHEGROUPS = 50;
/** The monitor's log has the full text. */
const MAX_PROBLEM_LENGTH = 400;
/** Every renewal stores the whole Lease, and Kubernetes allows 256 KiB for all annotations. */
const MAX_UNREACHABLE_BYTES = 16 * 1024;

/** Returns the labels and annotations that every renewal writes. */
export function reportMeta(report: MemberReport): Required<Pick<ObjectMeta, 'labels' | 'annotations'>> {
  const { cdn, group, appliedRevision, polledRevision, unpolled, notReadyReason, trafficOpsProblem } = report;
  const listed = {
    count: unpolled.length,
    cachegroups: [...unpolled].sort().slice(0, MAX_LISTED_CACHEGROUPS),
  };
  return {
    labels: {
      'app.kubernetes.io/component': 'monitor',
      [`${PREFIX}/group`]: labelValue(group),
      [`${PREFIX}/cdn`]: labelValue(cdn),
    },
    annotations: {
      [`${PREFIX}/applied-revision`]: String(appliedRevision),
      [`${PREFIX}/polled-revision`]: String(polledRevision),
      [`${PREFIX}/unpolled`]: JSON.stringify(listed),
      [`${PREFIX}/ready`]: String(notReadyReason === null),
      // The names and times after the colon would make every renewal look like a change to the operator.
      [`${PREFIX}/not-ready-because`]: notReadyReason?.split(':', 1)[0] ?? '',
      [`${PREFIX}/traffic-ops-problem`]: truncate(trafficOpsProblem ?? ''),
      ...(report.site !== undefined && { [`${PREFIX}/site`]: siteText(report.site) }),
    },
  };
}

function siteText(site: SiteStatus | null): string {
  if (site === null) return '';
  const others = site.others.map((other) => ({ ...other, error: other.error && truncate(other.error) }));
  return JSON.stringify({ ...site, takenOver: site.takenOver.slice(0, MAX_LISTED_CACHEGROUPS), others });
}

/** The operator reads it only if it names the Lease's holder. */
const reachText = (reach: Reach, holder: string): string =>
  JSON.stringify({ holder, ...reach }, (_, value: unknown) =>
    typeof value === 'string' ? truncate(value) : value,
  );

/** It names its holder for the same reason. */
const problemText = (problem: string, holder: string): string =>
  JSON.stringify({ holder, problem: truncate(problem) });

/** Returns a JSON list of the first names that fit. */
function limitedList(cachegroups: readonly CachegroupName[]): string {
  let bytes = 1;
  const listed = cachegroups.toSorted().filter((name) => {
    bytes += Buffer.byteLength(JSON.stringify(name)) + 1;
    return bytes <= MAX_UNREACHABLE_BYTES;
  });
  return JSON.stringify(listed);
}

const truncate = (text: string): string => truncated(text, MAX_PROBLEM_LENGTH);

/**
 * @param holder name and start time of the process
 * @param timeMs ms since the epoch
 */
function leaseSpec(holder: string, leaseMs: number, timeMs: number): NonNullable<Lease['spec']> {
  const leaseDurationSeconds = Math.ceil(leaseMs / 1000);
  return { holderIdentity: holder, leaseDurationSeconds, renewTime: microTime(timeMs) };
}
