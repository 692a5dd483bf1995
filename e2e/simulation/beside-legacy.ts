/** Compares what a router does with groups and with legacy monitors, in the same outage. */

import { type Fail, Judge } from './judge.ts';
import { PHASES_MS, type Phase, RandomOutage } from './random-outage.ts';
import { READ_MS, Router } from './router.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { Rules } from './world.ts';

type Harm = 'deadUsed' | 'healthyAvoided' | 'changes';

const START_MS = 24_000;

/** Groups may be later by two missed reports, a second check from far away, and the router's next read. */
const NEWS_S = 10;

/** While news travels, a router may read the new verdict, the old one, and the new one again. */
const EXTRA_CHANGES = 2;

const LABELS: Readonly<Record<Harm, string>> = {
  deadUsed: 'seconds of using a dead cache',
  healthyAvoided: 'seconds of avoiding a healthy cache',
  changes: 'changes of mind',
};

/** What a router has done with one cache in one phase. */
interface Score extends Record<Harm, number> {
  readonly phase: Phase;
  readonly cache: SimulatedCache;
  readonly wasUsed: boolean;
  /** True if some monitor has a good path to it. */
  readonly isReached: boolean;
  /** True if one of the judge's exceptions has applied, or the answers of an older monitor are not judged. */
  isExcused: boolean;
}

/** @param judge null for legacy monitors */
async function play(outage: RandomOutage, judge: Judge | null): Promise<readonly Score[]> {
  const { cdn, random } = outage;
  const router = new Router(cdn);
  await cdn.start().run(START_MS + cdn.rules.intervalMs * random());
  await router.read();
  const isFit = ({ state, name }: SimulatedCache): boolean =>
    state === 'healthy' && ![...cdn.snapshots.values()].some(({ statuses }) => statuses.has(name));
  const all: Score[] = [];
  for (const phase of Object.keys(PHASES_MS) as Phase[]) {
    outage.begin(phase);
    judge?.changed();
    const scores = cdn.caches.map((cache) => ({
      ...{ phase, cache, wasUsed: router.uses(cache.name), deadUsed: 0, healthyAvoided: 0, changes: 0 },
      isReached: cdn.alive.some((one) => judge?.truth.reaches(one, cache)),
      isExcused: false,
    }));
    for (let ms = 0; ms < PHASES_MS[phase]; ms += READ_MS) {
      const before = scores.map(({ cache }) => router.uses(cache.name));
      await router.read();
      for (const [index, score] of scores.entries()) {
        const isUsed = router.uses(score.cache.name);
        score.isExcused ||= judge?.excuses(score.cache, isFit(score.cache)) ?? false;
        if (isUsed !== before[index]) score.changes++;
        if (isUsed !== isFit(score.cache)) score[isUsed ? 'deadUsed' : 'healthyAvoided'] += READ_MS / 1000;
      }
    }
    all.push(...scores);
  }
  return all;
}

/** @param before the score of the groups in the phase before */
function allowance(harm: Harm, groups: Score, legacy: Score, before: Score, rules: Rules): number {
  if (harm === 'changes') return EXTRA_CHANGES + Number(legacy.changes === 0);
  // An exception may have left a wrong state, which lasts until a monitor has started.
  if (groups.wasUsed !== legacy.wasUsed && groups.phase === 'repair') return 2 * NEWS_S;
  // A router that has avoided a cache before its death does not show the time that `health.fall` takes.
  if (harm === 'deadUsed')
    return NEWS_S + (legacy.wasUsed ? 0 : (((rules.protection.fall ?? 1) - 1) * rules.intervalMs) / 1000);
  // A minimum stops keeping a cache once its neighbours pass, which may be before its own next poll.
  const mayBeKept = rules.protection.minPercent !== undefined && (!before.isReached || before.isExcused);
  // No news is needed to keep using a healthy cache.
  return groups.wasUsed && groups.isReached && !mayBeKept && legacy.healthyAvoided === 0 ? 0 : NEWS_S;
}

/** Fails where groups are worse, unless an exception explains it. Returns the counts of the judge and of both routers. */
export async function compareWithLegacy(
  outage: RandomOutage,
  seed: number,
  fail: Fail,
): Promise<Map<string, number>> {
  const legacyScores = await play(new RandomOutage(seed, 'legacy'), null);
  const judge = new Judge(outage.cdn, fail);
  const totals = judge.counts;
  const count = (what: string, amount: number): unknown => totals.set(what, (totals.get(what) ?? 0) + amount);
  const { caches, rules } = outage.cdn;
  const scores = await play(outage, judge);
  for (const [index, groups] of scores.entries()) {
    const before = scores[index - caches.length] ?? groups;
    const legacy = legacyScores[index] as Score;
    for (const harm of Object.keys(LABELS) as Harm[]) {
      count(`${LABELS[harm]}, groups`, groups[harm]);
      count(`${LABELS[harm]}, legacy mode`, legacy[harm]);
      if (groups[harm] <= legacy[harm] + allowance(harm, groups, legacy, before, rules)) continue;
      const { cache, phase, isExcused } = groups;
      const text = `${cache.name} in the ${phase}: ${groups[harm]} ${LABELS[harm]}, and ${legacy[harm]} in legacy mode`;
      if (!isExcused) fail('', cache.name, text);
    }
  }
  return totals;
}
