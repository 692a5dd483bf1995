/** Draws a CDN without any protection parameter, and the faults that the defaults are for. */
import { integerBetween, type Random, seededRandom } from '../../sim/seeded-random.ts';
import { perhapsWithoutDefaults, pick } from './random-cdn.ts';
import { inLegacyMode } from './random-outage.ts';
import { kill, replace } from './scenarios.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from './simulated-cdn.ts';
import { plain, type Step, Timeline } from './timeline.ts';

function drawOptions(random: Random): CdnOptions {
  const perhaps = <Part>(share: number, part: Part): Part | null => (random() < share ? part : null);
  const names = [...'abc'.slice(0, pick(random, [1, 2, 2, 3]))];
  const groupOf = (name: string): CdnOptions['groups'][string] => ({
    members: names.length === 1 ? 2 : pick(random, [1, 1, 2]),
    cachegroups: { [`${name}1`]: integerBetween(random, 2, 4), ...perhaps(0.3, { [`${name}2`]: 2 }) },
  });
  const groups = Object.fromEntries(names.map((name) => [name, groupOf(name)]));
  const [legacy, go] = [inLegacyMode({ groups }), { 'a-0': 'go' } as const];
  const fleets: readonly Partial<CdnOptions>[] = [
    {},
    { ...legacy, quorum: 0 },
    { groupsPerSite: 1 },
    { modes: go },
    { modes: go },
    { modes: { ...legacy.modes, ...go }, isGoInLegacyMode: true },
  ];
  return {
    groups,
    roundTripMs: pick(random, [20, 150, 300]),
    ...pick(random, fleets),
    ...perhaps(0.2, { redundancy: 1 }),
    ...perhaps(0.3, { families: ['ipv4', 'ipv6'] as const }),
    ...perhaps(0.4, { format: 'stats_over_http' as const }),
    ...perhaps(0.8, { hasServiceUrl: true }),
  };
}

export class RandomPeaks {
  readonly cdn: SimulatedCdn;
  readonly timeline: Timeline;
  readonly random: Random;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    const options = perhapsWithoutDefaults(drawOptions(this.random), seed);
    this.cdn = new SimulatedCdn({ ...options, ...DEFAULT_FAILOVER, seed: ~seed });
    this.cdn.keepsDisks = true;
    this.cdn.deadMonitorsRefuse = this.random() < 0.5;
    this.timeline = new Timeline(this.cdn.clock);
    this.timeline.add(plain(options));
  }

  apply(what: string, apply: () => void): void {
    this.timeline.add(what);
    apply();
  }

  /** Draws a strain on the caches, and often a change of the monitors or a death with it. */
  next(): readonly Step[] {
    const { random } = this;
    const others = random() < 0.7 ? pick(random, this.#others()) : [];
    return [...pick(random, this.#strains()), ...others].map(([what, apply, thenMs]) => [
      what,
      apply,
      thenMs ?? pick(random, [0, 4000, 40_000]) * random(),
    ]);
  }

  last(): readonly Step[] {
    return [[...this.#recovery, 20_000]];
  }

  get #recovery(): readonly [string, () => void] {
    const recover = (): void => {
      for (const cache of this.cdn.caches) cache.recover();
    };
    return ['all caches recover', recover];
  }

  #strains(): readonly (readonly Step[])[] {
    const { cdn, random } = this;
    const all = cdn.caches;
    const one = pick(random, all);
    const most = all.filter(() => random() < 0.7);
    const cachegroup = all.filter((other) => other.cachegroup === one.cachegroup);
    const exporterFault = pick(random, ['refusing', 'erroring', 'hanging'] as const);
    const broken = { exporterFault, lacksPayload: () => true };
    const restarted = pick(random, [all, all, [one]]);
    const busy = set(all, 'busy', { usage: 0.3 });
    return [
      [set(pick(random, [all, most]), 'overloaded', { load: 40 })],
      [set(pick(random, [all, most]), 'full', { state: 'full' })],
      [set(pick(random, [cachegroup, [one]]), 'overloaded', { load: 40 })],
      [busy, [...set(pick(random, [cachegroup, [one]]), 'full', { state: 'full' }), 65_000]],
      [set(pick(random, [all, most]), `${exporterFault} on the port of the exporter`, broken)],
      [
        [...set(restarted, `${exporterFault} on the port of the exporter`, broken), 7000 * random()],
        set(restarted, 'measured again', { lacksPayload: () => false }),
      ],
      [set([one], 'serving mostly 5xx', { errorShare: 0.8 })],
      [this.#recovery],
    ];
  }

  #others(): readonly (readonly Step[])[] {
    const { cdn, random } = this;
    const { name, group } = pick(random, cdn.monitors);
    const [state, cache] = [pick(random, ['silent', 'refusing'] as const), pick(random, cdn.caches)];
    const current = cdn.rules.isGoInLegacyMode ? 'legacy' : 'distributed';
    const next = cdn.modeOf('a-0') === 'go' ? current : 'go';
    const replacement: Step = [
      `a-0 is replaced by a monitor in mode ${next}`,
      () => replace(cdn, 'a-0', next),
    ];
    const hasGo = cdn.rules.modes['a-0'] === 'go';
    return [
      [[`monitor ${name} restarts`, () => replace(cdn, name, cdn.modeOf(name))]],
      [
        [`the monitors of ${group} die`, () => kill(cdn, group), 40_000 * random()],
        ['the dead monitors start', () => cdn.start()],
      ],
      [set([cache], state, { state })],
      ...(hasGo ? [[replacement], [replacement], [replacement]] : []),
    ];
  }
}

const set = (
  caches: readonly SimulatedCache[],
  text: string,
  values: Partial<SimulatedCache>,
): readonly [string, () => void] => [
  `${text}: ${caches.map(({ name }) => name).join(' ')}`,
  () => {
    for (const cache of caches) Object.assign(cache, values);
  },
];
