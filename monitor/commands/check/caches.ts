/** The part of the check that `--poll` adds. */
import type { CacheName, MonitorName } from '../../../common/ids.ts';
import { counted, plural } from '../../../common/message-text.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { Responsibility } from '../../fleet/ownership/responsibility.ts';
import type { Plan } from '../../fleet/plans/plan.ts';
import { type CacheFinding, findingLines, kindOf } from '../../health/cache-findings.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import { statusText, statusWithAdvice } from '../../health/status-text.ts';
import { passesAllChecks } from '../../health/verdict.ts';
import type { Report } from './report.ts';
import { lacksRate, pollUntilJudged, type TrialOptions } from './trial-polls.ts';
import { UncheckedThresholds } from './unchecked-thresholds.ts';

export interface CacheCheckOptions extends Pick<TrialOptions, 'userAgent' | 'secureContext'> {
  readonly self: MonitorName;
  /** Prints a line for each cache, however many there are. */
  readonly showsAll: boolean;
}

/** The status after the last failed health poll over each family. */
type Failures = Partial<Record<Family, string>>;

const ALL_HINT = '--all lists them';

const FAMILY_NAMES = { ipv4: 'IPv4', ipv6: 'IPv6' } as const;

/** Polls the caches of this monitor, and reports those that would be down and the thresholds without effect. */
export async function checkCaches(plan: Plan, options: CacheCheckOptions, report: Report): Promise<void> {
  const own = ownCaches(plan, options.self);
  const withStatus = (status: string) =>
    own.filter((cache) => cache.status === status).map(({ name }) => name);
  const reported = new Set(withStatus('REPORTED'));
  const [online, adminDown] = [withStatus('ONLINE'), withStatus('ADMIN_DOWN')];
  if (online.length > 0) report.note(`ONLINE, so always up and not polled: ${counted(online)}`);
  if (adminDown.length > 0)
    report.note(`ADMIN_DOWN, so out of service and not checked: ${counted(adminDown)}`);
  const targets = plan.targets.filter(({ cache }) => reported.has(cache));
  const share = plan.groups === null ? '' : ` of group ${plan.groups.assignment.document.group}`;
  report.note(`polling ${plural(targets.length, 'cache')}${share}`);

  const thresholds = new UncheckedThresholds();
  const failures = new Map<CacheName, Failures>();
  const onPoll = (poll: ParsedPoll, state: CacheState): void => {
    const { cache, poller, family, outcome } = poll;
    if (poller === 'stat') {
      if (outcome.kind === 'sample') thresholds.addStatistics(state.monitored, outcome.sample.stats);
    } else if (state.own?.[`${family}Available`] !== true) {
      failures.getOrInsertComputed(cache, (): Failures => ({}))[family] = statusWithAdvice(state.own);
    }
  };
  const states = await pollUntilJudged({ plan: plan.caches, targets, ...options, onPoll });

  const judged = states.sorted.filter(({ monitored }) => reported.has(monitored.name));
  for (const { monitored, polls } of judged)
    if (polls.health.vitals !== null) thresholds.addVitals(monitored, polls.health.vitals);
  report.warnByProfile(thresholds.warnings);
  reportVerdicts(judged, failures, options.showsAll, report);
}

/** In distributed mode these are the caches of the whole group, because any member may have to poll them. */
function ownCaches({ caches, groups }: Plan, self: MonitorName): readonly MonitoredCache[] {
  const all = caches.health.monitoredCaches;
  if (groups === null) return all;
  const { assignment, onlyCaches } = groups.ownership;
  const alone = { liveMembers: new Set<never>() };
  const responsibility = new Responsibility(assignment, self, alone, onlyCaches);
  return all.filter(({ name, server }) => responsibility.isMine(name, server.cachegroup));
}

function reportVerdicts(
  states: readonly CacheState[],
  failures: ReadonlyMap<CacheName, Failures>,
  showsAll: boolean,
  report: Report,
): void {
  const down: CacheFinding[] = [];
  const warnings = new Map<string, CacheFinding[]>();
  for (const state of states) {
    const { monitored, own: verdict, polls } = state;
    const cache = monitored.name;
    const failed = failures.get(cache) ?? {};
    if (verdict?.isAvailable !== true) {
      down.push({ cache, reason: downReason(failed) ?? statusText(verdict) });
      continue;
    }
    const warn = (what: string, reason: string) =>
      warnings.getOrInsertComputed(what, () => []).push({ cache, reason });
    for (const family of ['ipv4', 'ipv6'] as const) {
      const reason = failed[family];
      const what = verdict[`${family}Available`] ? 'failed an earlier poll' : 'would be unavailable';
      if (reason !== undefined) warn(`${what} over ${FAMILY_NAMES[family]}`, reason);
    }
    const statError = polls.stat.last?.error ?? null;
    if (statError !== null) warn('would have no statistics, because stat polls fail', statError);
  }
  for (const [what, findings] of warnings)
    for (const line of findingLines(findings, what, showsAll, ALL_HINT)) report.warn(line);
  const unmeasured = states.filter(mayBeOverloaded).map(({ monitored }) => monitored.name);
  if (unmeasured.length > 0)
    report.warn(
      `the bandwidth of ${counted(unmeasured)} may exceed its limit: the check was too short to measure it precisely`,
    );
  for (const line of findingLines(down, 'would be down', showsAll, ALL_HINT)) report.fail('caches', line);
  const summary = `${states.length - down.length} of ${plural(states.length, 'cache')} would be available`;
  if (down.length === 0) report.ok(summary);
  else report.note(summary);
}

/** An imprecise rate is the lowest one that fits the counters. It is good enough if twice as much would pass. */
function mayBeOverloaded(state: CacheState): boolean {
  const { vitals } = state.polls.health;
  if (vitals === null || state.own?.isAvailable !== true || !lacksRate(state)) return false;
  const interfaces = vitals.interfaces.map((one) => ({ ...one, kbpsOut: 2 * one.kbpsOut }));
  const doubled = { ...vitals, interfaces, kbpsOut: 2 * vitals.kbpsOut };
  const rest = { notAvailable: false, rawViolation: null, queryTimeMs: 0 };
  return (
    vitals.kbpsOut === 0 || !passesAllChecks(state.monitored, { kind: 'vitals', vitals: doubled, ...rest })
  );
}

/** A cache may be overloaded over one family and unreachable over the other, and both need fixing. */
function downReason({ ipv4, ipv6 }: Failures): string | undefined {
  if (ipv4 === undefined || ipv6 === undefined) return ipv4 ?? ipv6;
  return kindOf(ipv4) === kindOf(ipv6) ? ipv4 : `over IPv4: ${ipv4}; over IPv6: ${ipv6}`;
}
