/** Checks what a router does while a snapshot changes ports, addresses, names or URLs. */
import type { Exception } from './exceptions.ts';
import { type Fail, SITUATIONS } from './judge.ts';
import { pick } from './random-cdn.ts';
import { EDIT_DATE, type RandomEdit } from './random-edit.ts';
import { askAll, CR_CONFIG_MS, READ_MS, Router } from './router.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { PORTS } from './world.ts';

const START_MS = 24_000;

/** After a poll of Traffic Ops, this allows for a trial, its wait, and the first results from the new addresses. */
const SETTLING_MS = 40_000;

/** The router asks every monitor within this time. */
const STEADY_MS = 16_000;

/** The time that a monitor needs to learn of a released snapshot, and to follow it. */
const MAX_CLOSED_MS = 20_000;

const ALL_HARMS = ['uses a closed port of', 'avoids the healthy cache', 'flaps on'] as const;

type Harm = (typeof ALL_HARMS)[number];

interface Situation extends Pick<RandomEdit, 'cdn'> {
  readonly edit: RandomEdit;
  readonly router: Router;
  readonly cache: SimulatedCache;
  /** The monitor whose states the router has. */
  readonly source: SimulatedMonitor;
  /** The fault, from its start until the monitors have had time to recover from it. */
  readonly fault: RandomEdit['fault'];
}

const isPartition = (fault: string): boolean => /^(other|everything)/.test(fault);

/** Like the judge's exceptions. docs/internals/snapshots.md lists them under "Moves". */
interface Limit extends Pick<Exception, 'name' | 'ground' | 'end'> {
  readonly harms: readonly Harm[];
  applies(situation: Situation): boolean;
}

const LIMITS: readonly Limit[] = [
  {
    name: 'The router has not read the corrected CrConfig yet.',
    ground: 'no monitor could know',
    harms: ['uses a closed port of', 'flaps on'],
    end: 'it reads the CrConfig again, within a minute',
    applies: ({ edit, router, cache }) =>
      router.snapshotDate < edit.date && edit.ageMs < SETTLING_MS + CR_CONFIG_MS && isClosed(router, cache),
  },
  {
    name: 'A monitor that hears none of those with the new snapshot cannot follow it.',
    ground: 'no monitor could know',
    harms: ALL_HARMS,
    end: 'the partition ends',
    applies: ({ router, fault }) => isPartition(fault) && router.sourceDate < router.snapshotDate,
  },
  {
    name: 'In a partition, monitors with different snapshots judge different addresses.',
    ground: 'no monitor could know',
    harms: ['flaps on'],
    end: 'the partition ends',
    applies: ({ edit, router, cache, fault }) =>
      isPartition(fault) && router.sourceDate > router.snapshotDate && edit.edits.has(cache.name),
  },
  {
    name: 'No monitor that it hears can poll the cache at its new address.',
    ground: 'no monitor could know',
    harms: ALL_HARMS,
    end: 'it hears the owner again',
    applies: ({ edit, source, cache, fault }) => {
      const isApart = (source.group === edit.place) !== (cache.site === edit.place);
      if (fault === 'everything outside is unreachable') return isApart;
      // To a group that has never polled the cache, a 404 looks like an access list.
      return (
        (edit.hasFirewalls || cache.lacks.includes('path')) &&
        (isPartition(fault) ? isApart : /die|restarts/.test(fault) && cache.site === edit.place)
      );
    },
  },
  {
    name: 'A Go monitor knows only its own snapshot.',
    ground: 'an older monitor',
    harms: ALL_HARMS,
    end: 'the upgrade is finished',
    applies: ({ source }) => source.mode === 'go',
  },
  {
    name: 'A monitor that has started since a rename knows only the new names, and serves them at once.',
    ground: 'no monitor could know',
    harms: ['avoids the healthy cache', 'flaps on'],
    end: 'the router reads the CrConfig again, and the others have had 10 s to follow',
    applies: ({ cdn, router, source, edit, cache }) => {
      if (!edit.edits.get(cache.name)?.includes('name')) return false;
      return router.snapshotDate < edit.date
        ? cdn.monitors.some(({ startedMs }) => startedMs < source.startedMs)
        : cdn.monitors.some(({ startedMs }) => cdn.clock.nowMs - startedMs < 5 * READ_MS);
    },
  },
];

function isClosed(router: Router, { name, lacks, newAddresses }: SimulatedCache): boolean {
  const { ip, port } = router.serverOf(name) ?? {};
  return (
    (ip === newAddresses.ipv4 && lacks.includes('address')) ||
    (port === PORTS.newHttp && lacks.includes('port'))
  );
}

/** Returns true if the monitors are able to hold the snapshot back, and one of them must find that they should. */
function mustHoldBack({ cdn, edits, fault, hasFirewalls }: RandomEdit): boolean {
  const { caches, rules } = cdn;
  const isTried = hasFirewalls ? fault === 'nothing happens' : !/disk|outside/.test(fault);
  const isLegacy = cdn.document.groups.every(({ name }) => rules.modes[`${name}-0`] === 'legacy');
  const isUnprepared = ({ lacks }: SimulatedCache): boolean => lacks.length > 0;
  // A group scales the result of its own caches up to all changed ones.
  const failsInGroup =
    !isLegacy &&
    fault === 'nothing happens' &&
    [...Map.groupBy(caches, ({ site }) => site).values()].some((own) => own.every(isUnprepared));
  const lost = failsInGroup ? edits.size : caches.filter(isUnprepared).length;
  return rules.unguarded.length === 0 && isTried && lost > 1 && 4 * lost > caches.length;
}

/** Returns how often each check and each limit has applied. */
export async function checkEdit(edit: RandomEdit, fail: Fail): Promise<Map<string, number>> {
  const { cdn, random } = edit;
  const router = new Router(cdn, pick(random, [READ_MS, CR_CONFIG_MS]));
  const counts = new Map<string, number>();
  const count = (what: string): unknown => counts.set(what, (counts.get(what) ?? 0) + 1);
  const isHeld = mustHoldBack(edit);
  const mayBeDown = new Set(isHeld ? [] : cdn.caches.filter(({ lacks }) => lacks.length > 0));
  const closedMs = new Map<SimulatedCache, number>();
  let { fault } = edit;

  const watch = async (ms: number, isSteady = false): Promise<void> => {
    const steadyUse = new Map<SimulatedCache, boolean>();
    for (let leftMs = ms; leftMs > 0; leftMs -= READ_MS) {
      await router.read();
      const { source } = router;
      if (source === null) return fail('', '', 'no monitor answers the router');
      for (const cache of cdn.caches) {
        const isUsed = router.uses(cache.name);
        const limits = LIMITS.filter(({ applies }) => applies({ edit, cdn, router, cache, source, fault }));
        const limit = limits[0]?.name;
        for (const what of [SITUATIONS, ...limits.slice(0, 1).map(({ name }) => name)]) count(what);
        const wrong = (harm: Harm): unknown => {
          const needed = limits.find(({ harms }) => harms.includes(harm));
          const text = `with ${source.name}, the router ${harm} ${cache.name}`;
          return needed ? count(`${needed.name} (needed)`) : fail('', cache.name, text);
        };
        if (isClosed(router, cache)) {
          count(`reads in which a closed port is ${isUsed ? 'used' : 'avoided'}`);
          if (isUsed && !limit) closedMs.set(cache, (closedMs.get(cache) ?? 0) + READ_MS);
          if (isUsed && (isSteady || (closedMs.get(cache) ?? 0) > MAX_CLOSED_MS))
            wrong('uses a closed port of');
        } else if (!isUsed && !mayBeDown.has(cache)) wrong('avoids the healthy cache');
        if (isSteady && isUsed !== (steadyUse.get(cache) ?? isUsed)) wrong('flaps on');
        if (!limit) steadyUse.set(cache, isUsed);
      }
    }
  };
  const settle = (): Promise<void> => watch(cdn.rules.snapshotIntervalMs + SETTLING_MS);
  const expectDate = async (date: number, what: string): Promise<void> => {
    count(`snapshots that are ${what}`);
    for (const [index, answer] of (await askAll(cdn, cdn.alive, '/publish/CrConfig', READ_MS)).entries())
      if (answer?.status !== 200 || JSON.parse(answer.body).stats.date !== date)
        fail('', '', `on ${cdn.alive[index]?.name}, the snapshot is not ${what}`);
  };

  await cdn.start().run(START_MS + cdn.rules.intervalMs * random());
  const steps = [() => edit.takeSnapshot(), () => edit.strike()];
  for (const step of random() < 0.5 ? steps : steps.reverse()) {
    await watch(1 + 12_000 * random());
    step();
  }
  await settle();
  await watch(STEADY_MS, true);
  if (/die|unreachable/.test(fault)) {
    edit.repair();
    await watch(SETTLING_MS);
  }
  fault = 'nothing happens';
  await watch(STEADY_MS, true);
  if (isHeld) await expectDate(EDIT_DATE - 1, 'held back');
  const date = edit.correct();
  await settle();
  mayBeDown.clear();
  await watch(STEADY_MS, true);
  await expectDate(date, 'applied in the end');
  return counts;
}
