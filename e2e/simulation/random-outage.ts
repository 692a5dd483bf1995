/** Draws a CDN with an outage. A seed gives groups and legacy monitors the same places and the same faults. */

import { integerBetween, type Random, seededRandom } from '../../sim/seeded-random.ts';
import { perhapsWithoutDefaults, pick } from './random-cdn.ts';
import { change, crash, kill, starve } from './scenarios.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { type CdnOptions, DEFAULT_FAILOVER, FIRST_SNAPSHOT, SimulatedCdn } from './simulated-cdn.ts';
import { plain, Timeline } from './timeline.ts';
import { ROOM_MS } from './world.ts';

export type Fleet = 'groups' | 'legacy';

/** The outage alone, then with one more change until after the failover, and then the time after the repair. */
export const PHASES_MS = { outage: 26_000, aftermath: 46_000, repair: 30_000 } as const;
export type Phase = keyof typeof PHASES_MS;

/** Possible changes, keyed by their line in the timeline. */
type Changes = Readonly<Record<string, () => void>>;

export function drawOptions(random: Random): CdnOptions {
  const perhaps = <Part>(share: number, part: Part): Part | null => (random() < share ? part : null);
  const size = (): number => integerBetween(random, 1, 4);
  const members = pick(random, [1, 1, 1, 2]);
  const groups = [...'abcd'.slice(0, pick(random, [2, 3, 3, 3, 3, 4]))].map((name) => [
    name,
    { members, cachegroups: { [`${name}1`]: size(), ...perhaps(0.5, { [`${name}2`]: size() }) } },
  ]);
  const roundTripMs = pick(random, [80, 150, 300]);
  const layouts: readonly Partial<CdnOptions>[] = [
    { roundTripMs: ROOM_MS },
    { roundTripMs, ...perhaps(0.3, { modes: { 'a-0': pick(random, ['legacy', 'go'] as const) } }) },
    { roundTripMs, groupsPerSite: integerBetween(random, 1, 2) },
  ];
  return {
    groups: Object.fromEntries(groups),
    queryTimeMs: 1000,
    ...pick(random, layouts),
    ...perhaps(0.9, DEFAULT_FAILOVER),
    ...perhaps(0.1, { protocol: 'pessimistic' as const }),
    ...perhaps(0.1, { redundancy: 1 }),
    ...perhaps(0.15, { protection: { fall: 3, rise: 2, minPercent: 50, maxHoldMs: 300_000 } }),
    ...perhaps(0.2, { families: ['ipv4', 'ipv6'] as const }),
    ...perhaps(0.2, { hasStatPolls: true }),
  };
}

/** With three monitors, the quorum is 1. */
export function inLegacyMode({ groups }: CdnOptions): Partial<CdnOptions> {
  const names = Object.entries(groups).flatMap(([group, { members }]) =>
    Array.from({ length: members }, (_, index) => `${group}-${index}`),
  );
  const modes = Object.fromEntries(names.map((name) => [name, 'legacy' as const]));
  return { modes, groupsPerSite: 0, quorum: Math.floor((names.length - 1) / 2) };
}

export class RandomOutage {
  readonly cdn: SimulatedCdn;
  readonly timeline: Timeline;
  readonly random: Random;
  /** True if all groups run in the building of cachegroup `a1`, as the chart installs them. */
  readonly sharesUplink: boolean;
  /** The caches that let only the monitors of their own place in. */
  readonly firewalls = new Map<SimulatedCache, 'silent' | 'forbidden'>();
  #isCut: (group: string, cache: SimulatedCache) => boolean = () => false;

  constructor(seed: number, fleet: Fleet) {
    const random = seededRandom(seed);
    const options = perhapsWithoutDefaults(drawOptions(random), seed);
    const legacy = fleet === 'legacy' && inLegacyMode(options);
    const room = Object.fromEntries(Object.keys(options.groups).map((group) => [group, 'a']));
    const places = options.roundTripMs === ROOM_MS ? room : {};
    const cdn = new SimulatedCdn({ ...options, ...legacy, places, seed: ~seed, snapshotIntervalMs: 5000 });
    this.cdn = cdn;
    this.random = random;
    this.timeline = new Timeline(cdn.clock);
    this.sharesUplink = options.roundTripMs === ROOM_MS;
    for (const cache of this.sharesUplink ? cdn.caches : [])
      if (cache.cachegroup !== 'a1') cache.place = cache.cachegroup;
    const [share, refusal] = [
      pick(random, [0, 0, 0, 0.2, 0.2, 1]),
      pick(random, ['silent', 'forbidden'] as const),
    ];
    for (const cache of cdn.caches) if (random() < share) this.firewalls.set(cache, refusal);
    cdn.keepsDisks = true;
    cdn.pathOf = ({ group }, cache) => {
      if (this.#isCut(group, cache)) return 'silent';
      return group === cache.site ? 'open' : (this.firewalls.get(cache) ?? 'open');
    };
    this.timeline.add(plain(options));
    const closed = [...this.firewalls.keys()].map(({ name }) => name).join(' ');
    if (closed !== '') this.timeline.add(`${refusal} for other places: ${closed}`);
  }

  /** Applies the change with which a phase begins. */
  begin(phase: Phase): void {
    const draws = { outage: this.#outages, aftermath: this.#aftermaths, repair: this.#repairs };
    const [what, apply] = pick(this.random, Object.entries(draws[phase].call(this)));
    this.timeline.add(what);
    apply();
  }

  #outages(): Changes {
    const { cdn, random } = this;
    const { site, cachegroup, name } = pick(random, cdn.caches);
    const owner = pick(
      random,
      cdn.monitors.filter(({ group }) => group === site),
    );
    const state = pick(random, ['silent', 'refusing', 'erroring', 'slow'] as const);
    const starved = pick(random, [[owner], cdn.monitors]);
    const loseUplink = (): void => {
      this.#isCut = (_, cache) => cache.cachegroup !== 'a1';
    };
    const cutOff = (isOneWay: boolean) => (): void => {
      const isCut = (from: string, to: string): boolean =>
        from !== to && (from === site || (to === site && !isOneWay));
      cdn.canConnect = (from, to) => !isCut(from.group, to.group);
      this.#isCut = (group, cache) => isCut(group, cache.site);
    };
    return {
      [`site ${site} loses power`]: () => {
        kill(cdn, site);
        change(cdn, site, { state: 'silent' });
      },
      [`the monitors of ${site} die`]: () => kill(cdn, site),
      [`cachegroup ${cachegroup} is ${state}`]: () =>
        state === 'refusing' ? crash(cdn, cachegroup) : change(cdn, cachegroup, { state }),
      [`the path from ${owner.name} to ${cachegroup} is slow`]: () => {
        cdn.congestionMs = (from, to) =>
          from.name === owner.name && to.cachegroup === cachegroup ? 1200 : 0;
      },
      [`${owner.name} is paused for 14 s, and ${name} dies`]: () => {
        owner.machine.stalledUntilMs = cdn.clock.nowMs + 14_000;
        change(cdn, name, { state: 'silent' });
      },
      [`${cachegroup} is erroring, and CPU is short on ${starved.map((one) => one.name).join(' ')}`]: () => {
        for (const one of starved) starve(cdn, one, 400, PHASES_MS.outage + PHASES_MS.aftermath);
        change(cdn, cachegroup, { state: 'erroring' });
      },
      ...(this.sharesUplink
        ? { 'the uplink of all groups fails': loseUplink }
        : { [`site ${site} is cut off`]: cutOff(false), [`site ${site} cannot connect out`]: cutOff(true) }),
    };
  }

  #aftermaths(): Changes {
    const { cdn, random } = this;
    const { name, cachegroup } = pick(random, cdn.caches);
    const monitor = pick(random, cdn.alive);
    return {
      [`${name} dies`]: () => change(cdn, name, { state: 'silent' }),
      [`cachegroup ${cachegroup} dies`]: () => change(cdn, cachegroup, { state: 'silent' }),
      [`${name} is set to ADMIN_DOWN`]: () => {
        const snapshot = {
          date: FIRST_SNAPSHOT.date + 1,
          statuses: new Map([[name, 'ADMIN_DOWN' as const]]),
        };
        for (const { group } of cdn.monitors) cdn.snapshots.set(group, snapshot);
      },
      [`monitor ${monitor.name} restarts`]: () => {
        monitor.kill();
        cdn.start((one) => one === monitor.name);
      },
    };
  }

  #repairs(): Changes {
    const { cdn } = this;
    const repair = (): void => {
      this.#isCut = () => false;
      cdn.canConnect = () => true;
      cdn.congestionMs = () => 0;
      cdn.start();
    };
    return {
      'the network and the monitors recover': repair,
      'everything recovers': () => {
        repair();
        for (const cache of cdn.caches) cache.recover();
      },
    };
  }
}
