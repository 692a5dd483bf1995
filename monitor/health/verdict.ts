import type { Family } from '../../common/traffic-ops/service-addresses.ts';
import { POLLING_PROTOCOLS, type PollingProtocol } from '../config/polling-protocol.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import type { SecondOpinion } from './second-opinion.ts';
import { firstViolation } from './thresholds.ts';
import { interfaceVitals, type Vitals } from './vitals.ts';

/** Whether a cache is available, and why. */
export interface Verdict {
  readonly isAvailable: boolean;
  readonly ipv4Available: boolean;
  readonly ipv6Available: boolean;
  /** The published reason, e.g. `REPORTED - loadavg too high (30.50 > 25.00)`. */
  readonly status: string;
}

/** The verdict on a cache without any result yet: reference 5.1. */
export const DOWN: Verdict = { isAvailable: false, ipv4Available: false, ipv6Available: false, status: '' };

export const sameVerdict = (a: Verdict, b: Verdict): boolean =>
  a.isAvailable === b.isAvailable &&
  a.ipv4Available === b.ipv4Available &&
  a.ipv6Available === b.ipv6Available &&
  a.status === b.status;

/** The reason of a healthy cache. */
export const AVAILABLE = 'REPORTED - available';
const available = new Map<number, Verdict>();

/**
 * Returns one shared object for equal verdicts on healthy caches, to save memory. Any other verdict comes
 * back as it is.
 */
export function sharedVerdict(verdict: Verdict): Verdict {
  const { isAvailable, ipv4Available, ipv6Available, status } = verdict;
  if (status !== AVAILABLE) return verdict;
  const flags = (isAvailable ? 4 : 0) + (ipv4Available ? 2 : 0) + (ipv6Available ? 1 : 0);
  let known = available.get(flags);
  if (known === undefined) {
    known = Object.freeze({ isAvailable, ipv4Available, ipv6Available, status });
    available.set(flags, known);
  }
  return known;
}

/** What one poll found. */
export type PollEvaluation =
  | {
      readonly kind: 'vitals';
      readonly vitals: Vitals;
      /** The cache asked not to be used. */
      readonly notAvailable: boolean;
      /** A violated threshold on a statistic of the payload; null: none. */
      readonly rawViolation: string | null;
      /** Whole ms. */
      readonly queryTimeMs: number;
    }
  /** The poll failed or its answer could not be read. */
  | {
      readonly kind: 'error';
      readonly reason: string;
      /** What monitors at other sites see, if they were asked. */
      readonly second?: SecondOpinion;
    };

/**
 * Judges a cache by what a poll over one family found: reference 5.4 to 5.6. `previous` is the last verdict
 * on it.
 *
 * The first result counts like any other (D33): the gate keeps routers away from a monitor that does not know
 * its caches yet. The family that was not polled this time keeps its last verdict; without one it is down. A
 * family that is never polled is down or like the polled one, depending on `protocol`. A cache whose status
 * takes it out of service is down at once over both families.
 */
export function judge(
  subject: MonitoredCache,
  family: Family,
  finding: PollEvaluation,
  previous: Verdict | null,
  protocol: PollingProtocol,
): Verdict {
  const server = judgeServer(subject, finding);
  const problems = interfaceProblems(subject, finding);
  const ok = server.ok && problems.length === 0;
  const last = isInService(subject) ? previous : null;
  const { only, tellsOfBoth } = POLLING_PROTOCOLS[protocol];
  const other = (before: boolean | undefined) => (tellsOfBoth ? ok : only === null && (before ?? false));
  const ipv4Available = family === 'ipv4' ? ok : subject.hasIpv4 && other(last?.ipv4Available);
  const ipv6Available = family === 'ipv6' ? ok : subject.hasIpv6 && other(last?.ipv6Available);
  return sharedVerdict({
    isAvailable: familiesAvailable(subject, protocol, ipv4Available, ipv6Available),
    ipv4Available,
    ipv6Available,
    status: problems.length === 0 ? server.text : [server.text, ...problems].join('; '),
  });
}

/** Whether a poll found no problem with the cache. */
export const isFaultless = (subject: MonitoredCache, finding: PollEvaluation): boolean =>
  judgeServer(subject, finding).ok && interfaceProblems(subject, finding).length === 0;

/** Whether a poll took one family down, and the cache is up only by an earlier poll over the other. */
export const hasLostFamily = (before: Verdict | null, now: Verdict | null): boolean =>
  before !== null &&
  now?.isAvailable === true &&
  ((before.ipv4Available && !now.ipv4Available) || (before.ipv6Available && !now.ipv6Available));

export const isUpOverBoth = (verdict: Verdict | null): boolean =>
  verdict?.ipv4Available === true && verdict.ipv6Available;

/** The state of an ONLINE cache, which is never polled: as configured. Reference 5.1. */
export function onlineVerdict(subject: MonitoredCache): Verdict {
  return { isAvailable: true, ipv4Available: subject.hasIpv4, ipv6Available: subject.hasIpv6, status: '' };
}

/**
 * What a received verdict means for a cache that Traffic Ops has taken out of service here. If the other monitor
 * does not know that yet, the reason is as of an own poll: `ADMIN_DOWN - available`.
 */
export const outOfService = ({ status }: MonitoredCache, received: Verdict): Verdict => ({
  ...DOWN,
  status: received.isAvailable ? `${status} - available` : received.status,
});

const isInService = ({ status }: MonitoredCache): boolean => status === 'REPORTED' || status === 'ONLINE';

/** Whether the cache is up, given what is up over each family: reference 5.6. */
function familiesAvailable(
  subject: MonitoredCache,
  protocol: PollingProtocol,
  ipv4Available: boolean,
  ipv6Available: boolean,
): boolean {
  const { only } = POLLING_PROTOCOLS[protocol];
  if (only !== null) return only === 'ipv4' ? ipv4Available : ipv6Available;
  if (!subject.hasIpv4) return ipv6Available;
  if (!subject.hasIpv6) return ipv4Available;
  return ipv4Available || ipv6Available;
}

/** The server-level rows of reference 5.5: the first that fits decides. */
function judgeServer(subject: MonitoredCache, finding: PollEvaluation): { ok: boolean; text: string } {
  const answered = finding.kind === 'vitals' ? 'available' : 'unavailable';
  if (subject.status === 'ONLINE') return { ok: true, text: 'ONLINE - available' };
  if (subject.pollingUrl === null) {
    return { ok: false, text: 'ERROR - server profile missing in Traffic Ops monitor config' };
  }
  if (subject.status === 'invalid') {
    return { ok: false, text: `INVALIDCACHESTATUS - ${answered}; invalid status` };
  }
  if (subject.status !== 'REPORTED') return { ok: false, text: `${subject.status} - ${answered}` };
  if (finding.kind === 'error') {
    const { reason, second } = finding;
    if (second === undefined) return { ok: false, text: `REPORTED - ${reason}` };
    return { ok: second.upFrom !== null, text: `REPORTED - ${second.text}: ${reason}` };
  }
  if (finding.notAvailable) return { ok: false, text: 'REPORTED - system.notAvailable == true' };
  const reason = firstViolation(subject.computedThresholds, finding) ?? finding.rawViolation;
  return reason === null ? { ok: true, text: AVAILABLE } : { ok: false, text: `REPORTED - ${reason}` };
}

const none: readonly string[] = [];

/** What is wrong with monitored interfaces, as `<name>: <reason>`, in config order. */
function interfaceProblems(subject: MonitoredCache, finding: PollEvaluation): readonly string[] {
  if (finding.kind === 'error' && (finding.second?.upFrom ?? null) !== null) return none;
  let problems: string[] | null = null;
  for (const { name, maxBandwidth } of subject.monitoredInterfaces) {
    const found = finding.kind === 'vitals' ? interfaceVitals(finding.vitals, name) : undefined;
    const reason =
      found === undefined
        ? 'not found in polled data'
        : maxBandwidth !== null && found.kbpsOut > maxBandwidth
          ? 'maximum bandwidth exceeded'
          : null;
    if (reason === null) continue;
    problems ??= [];
    problems.push(`${name}: ${reason}`);
  }
  return problems ?? none;
}
