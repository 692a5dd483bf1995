/**
 * Wrong verdicts that the monitor is known to give. A difference from the reference that matches one fails no
 * test. A test checks that each seed still fails, so delete an entry when you fix its bug.
 */
import { type Comparison, canMeasure, type Situation } from './exceptions.ts';
import type { Difference } from './reference.ts';

interface KnownFailure {
  readonly name: string;
  /** An example, for `npm run simulate -- mixed --seed`. */
  readonly seed: number;
  matches(difference: Difference): boolean;
}

export const KNOWN_FAILURES: readonly KnownFailure[] = [
  {
    name: 'facts are applied in the wrong order or read from text',
    seed: 5,
    matches: (one) => {
      if (one.about !== 'cache') return false;
      const { cdn, reference, served, expected } = one;
      const isHeldBack = [...cdn.snapshotOf(reference).statuses.values()].includes('missing');
      const hasOtherStatus =
        served.status !== 'absent' && served.status.split(' ')[0] !== expected.status.split(' ')[0];
      return (isHeldBack && hasOtherStatus) || /kept available.*eth0:1/.test(served.status + expected.status);
    },
  },
  {
    name: 'nothing ends a last state',
    seed: 3,
    matches: (one) =>
      one.about === 'cache'
        ? one.served.status.includes('last known state') ||
          (isUp(one) && one.cache.state === 'refusing' && one.cache.cachegroup !== one.cache.firstCachegroup)
        : one.about === 'readiness' && one.heard.every(({ group }) => group === one.monitor.group),
  },
  {
    name: 'a starting monitor speaks too early',
    seed: 225,
    matches: ({ isSettled, cdn, heard }) =>
      !isSettled && heard.some(({ startedMs }) => cdn.clock.nowMs - startedMs < 20_000),
  },
  {
    name: 'a poll that checks less overrules the owner',
    seed: 386,
    matches: (one) => {
      if (one.about === 'service') return one.isUp && lacksSums(one);
      if (one.about === 'readiness')
        return one.truth.responding(one.monitor).every(({ state }) => state === 'slow');
      const { state, hasFailedDisk } = one.cache;
      const needsFullPoll = state === 'full' || hasFailedDisk;
      return state === 'slow' || (isUp(one) && (state === 'trickling' || (needsFullPoll && !hasPoller(one))));
    },
  },
  {
    name: 'a verdict returns as evidence',
    seed: 305,
    matches: (one) => {
      const older = one.heard.filter(({ mode }) => mode !== 'distributed');
      const hasLegacy = older.some(({ mode }) => mode === 'legacy');
      // Such a monitor calls a delivery service available although it knows only a part of its traffic.
      if (one.about === 'service')
        return one.isUp && (hasLegacy || older.some(({ group }) => group === one.monitor.group));
      if (one.about !== 'cache') return false;
      // Its verdict also overrules the checks of other groups when it has lost its path.
      return isUp(one)
        ? hasLegacy
        : older.some((poller) => poller.polls(one.cache.name) && !one.truth.isOpen(poller, one.cache));
    },
  },
  {
    name: 'one IP family stands for the other',
    seed: 15,
    matches: (one) =>
      one.about === 'cache' &&
      one.cdn.rules.families.length > 1 &&
      (one.cache.silentFamily !== null ||
        (one.family === 'ipv6' && Object.keys(one.cdn.rules.pollingProtocols).length > 0)),
  },
];

/** The same for scenarios, which name their entry where they allow the failure. */
export const KNOWN_IN_SCENARIOS = {
  /** TCP delivers a poll after an outage, and `OwnNetwork` concludes that the network worked when it was sent. */
  lateAnswerConfirmsFailures: true,
  /** When one of two dead sites returns, a cache briefly has no poller. */
  returningSiteLeavesGap: true,
  /** An overload that begins just after a member died takes up to 9.8 s to count everywhere. */
  deadMemberDelaysOverload: true,
};

const isUp = ({ served, family }: Comparison): boolean => served[`${family}Available`];

/** Returns true if the monitor hears one whose scheduled polls reach the cache. */
const hasPoller = (one: Comparison): boolean =>
  one.heard.some((poller) => poller.polls(one.cache.name) && canMeasure(poller, one));

/** Returns true if the monitor connects to none whose stat polls reach a busy cache. No third group relays sums. */
const lacksSums = ({ cdn, truth, monitor, heard }: Situation): boolean =>
  truth.overLimit.some(
    (cache) =>
      !heard.some(
        (one) =>
          one.mode === 'distributed' &&
          cdn.canConnect(monitor, one) &&
          one.polls(cache.name) &&
          truth.isOpen(one, cache),
      ),
  );
