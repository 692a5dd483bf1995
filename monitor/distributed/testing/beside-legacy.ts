/** Compares what a router does with groups and with legacy monitors, in the same outage. */

import type { Fail } from './promises.ts';
import { PHASES_MS, type Phase, RandomOutage } from './random-outage.ts';
import { READ_MS, Router } from './router.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { Truth } from './truth.ts';
import { type Harm, WEAKNESSES } from './weaknesses.ts';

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
  readonly weaknesses: typeof WEAKNESSES;
}

async function play(outage: RandomOutage): Promise<readonly Score[]> {
  const { cdn, random } = outage;
  const [router, truth] = [new Router(cdn), new Truth(cdn)];
  await cdn.start().run(START_MS + cdn.rules.intervalMs * random());
  await router.read();
  const isFit = ({ state, name }: SimulatedCache): boolean =>
    state === 'healthy' && ![...cdn.snapshots.values()].some(({ statuses }) => statuses.has(name));
  const all: Score[] = [];
  for (const phase of Object.keys(PHASES_MS) as Phase[]) {
    outage.begin(phase);
    const scores = cdn.caches.map((cache) => ({
      ...{ phase, cache, wasUsed: router.uses(cache.name), deadUsed: 0, healthyAvoided: 0, changes: 0 },
      isReached: cdn.alive.some((one) => truth.isOpen(one, cache) && cdn.congestionMs(one, cache) === 0),
      weaknesses: WEAKNESSES.filter(({ applies }) => applies({ outage, cdn, truth, cache })),
    }));
    for (let ms = 0; ms < PHASES_MS[phase]; ms += READ_MS) {
      const before = scores.map(({ cache }) => router.uses(cache.name));
      await router.read();
      for (const [index, score] of scores.entries()) {
        const isUsed = router.uses(score.cache.name);
        if (isUsed !== before[index]) score.changes++;
        if (isUsed !== isFit(score.cache)) score[isUsed ? 'deadUsed' : 'healthyAvoided'] += READ_MS / 1000;
      }
    }
    all.push(...scores);
  }
  return all;
}

function allowance(harm: Harm, groups: Score, legacy: Score): number {
  if (harm === 'changes') return EXTRA_CHANGES + Number(legacy.changes === 0);
  // A weakness may have left a wrong state, which lasts until a monitor has started.
  if (groups.wasUsed !== legacy.wasUsed && groups.phase === 'repair') return 2 * NEWS_S;
  // No news is needed to keep using a healthy cache.
  return harm === 'healthyAvoided' && groups.wasUsed && groups.isReached && legacy.healthyAvoided === 0
    ? 0
    : NEWS_S;
}

/** Fails where groups are worse, unless a known weakness explains it. Returns the totals of both routers. */
export async function compareWithLegacy(
  outage: RandomOutage,
  seed: number,
  fail: Fail,
): Promise<Map<string, number>> {
  const legacyScores = await play(new RandomOutage(seed, 'legacy'));
  const totals = new Map<string, number>();
  const count = (what: string, amount: number): unknown => totals.set(what, (totals.get(what) ?? 0) + amount);
  for (const [index, groups] of (await play(outage)).entries()) {
    const legacy = legacyScores[index] as Score;
    for (const harm of Object.keys(LABELS) as Harm[]) {
      count(`${LABELS[harm]}, groups`, groups[harm]);
      count(`${LABELS[harm]}, legacy mode`, legacy[harm]);
      if (groups[harm] <= legacy[harm] + allowance(harm, groups, legacy)) continue;
      const { cache, phase, weaknesses } = groups;
      const known = weaknesses.find(({ harms }) => harms.includes(harm));
      const text = `${cache.name} in the ${phase}: ${groups[harm]} ${LABELS[harm]}, and ${legacy[harm]} in legacy mode`;
      if (known === undefined) fail('', cache.name, text);
      else count(known.reason, 1);
    }
  }
  return totals;
}
