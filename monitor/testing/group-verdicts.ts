import type { AssignedGroup, AssignmentDocument } from '../../common/assignment/document.ts';
import { cachegroupName, cacheName, groupName, monitorName } from '../../common/ids.ts';
import { monotonicNow } from '../../common/time.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { OlderMonitors } from '../fleet/compat/older-monitors.ts';
import { ReportExchange } from '../fleet/reports/report-exchange.ts';
import type { VerdictLoop } from '../fleet/verdict-loop.ts';
import type { Effect, Input, Moment } from '../fleet/verdicts/messages.ts';
import { StateMachine } from '../fleet/verdicts/state-machine.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import { planMonitoring } from '../planning/plan.ts';
import { cacheServer, sample, settings, snapshotOf } from './configs.ts';
import { NO_ACTORS, TestStates } from './test-states.ts';

const ignore = (): void => {};
const edge1 = cacheName('edge-1');
const apac = groupName('apac');

/** Keeps every step. */
export class RecordedMachine extends StateMachine {
  readonly steps: { input: Input; moment: Moment; effects: readonly Effect[] }[] = [];

  override step(input: Input, moment: Moment): readonly Effect[] {
    const effects = super.step(input, moment);
    this.steps.push({ input, moment, effects });
    return effects;
  }
}

/** Tests may use all of the state machine's knowledge. */
export type OpenVerdicts = VerdictLoop & Pick<StateMachine, 'known'>;

const groupOf = (name: string): AssignedGroup => ({
  name: groupName(name),
  cachegroups: name === apac ? [cachegroupName('cg-1')] : [],
  members: [{ name: monitorName(`${name}-0`), host: '127.0.0.1', port: 1 }],
});

/**
 * The verdicts of the monitor `GROUP-0` in a CDN whose only cache, edge-1, is polled by apac and healthy.
 *
 * @param others further groups, or other members for apac and emea
 */
export function verdictsOf(
  group: 'apac' | 'emea',
  changes: Partial<MonitorSettings> = {},
  others: readonly AssignedGroup[] = [],
) {
  const self = monitorName(`${group}-0`);
  // Observations must not expire on a slow machine.
  const parameters = { 'health.polling.interval': 600_000, 'peers.polling.interval': 600_000 };
  const snapshot = snapshotOf({ caches: [cacheServer(edge1)], parameters });
  const document: AssignmentDocument = {
    ...{ version: 1, revision: 1, cdn: snapshot.cdn, group: groupName(group), redundancy: 'All' },
    groups: [
      ...['apac', 'emea'].map((name) => ({
        ...groupOf(name),
        members: (others.find((one) => one.name === name) ?? groupOf(name)).members,
      })),
      ...others.filter(({ name }) => name !== 'apac' && name !== 'emea'),
    ],
    handovers: [],
    failovers: [],
  };
  const { caches, groups } = planMonitoring({
    ...{ snapshot, self, crConfigServices: null, hostFamilies: new Set(['ipv4', 'ipv6']) },
    settings: settings({}, { statPolling: false, ...changes }).monitor,
    assignment: { isConfigured: true, current: { document, source: 'file' }, waitingReason: null },
  });
  if (groups === null) throw new Error('the plan has no groups');
  const clock = { aheadMs: 0, now: (): number => monotonicNow() + clock.aheadMs };
  const machine = new RecordedMachine(self);
  const loop = { isShared: true, stalls: { stretch: 1 }, ...NO_ACTORS, notifyPeers: ignore };
  const states = new TestStates({ ...loop, machine, now: clock.now });
  const [verdicts, { combined, moved }] = [states.decider as OpenVerdicts, states];
  states.apply(caches.health, 0);
  if (group !== apac) states.setPolledElsewhere(new Set([edge1]));
  const older = new OlderMonitors({ verdicts, moved });
  const reports = new ReportExchange({
    key: self,
    verdicts,
    older,
    states: states.tracked,
    combined,
    moved,
    onStatuses: ignore,
  });
  verdicts.configure(groups.verdicts);
  /** Records a health poll of edge-1, as `PollProcessor` does. The default is a good answer. */
  const poll = (outcome: ParsedPoll['outcome'] = { kind: 'sample', sample: sample() }): void => {
    const times = { endMs: Date.now(), monotonicMs: clock.now(), durationMs: 5 };
    const parsed: ParsedPoll = { cache: edge1, poller: 'health', family: 'ipv4', ...times, outcome };
    states.record(parsed);
  };
  // A starting monitor needs two answers for a verdict.
  if (group === apac) for (const _answer of [1, 2]) poll();
  return { self, states, steps: machine.steps, verdicts, reports, older, poll, clock };
}
