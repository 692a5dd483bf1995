/** Draws a CDN, a snapshot for which some cachegroups may not be prepared, and a fault at about the same time. */
import { type Random, seededRandom } from '../../sim/seeded-random.ts';
import { perhapsWithoutDefaults, pick } from './random-cdn.ts';
import { drawOptions, inLegacyMode } from './random-outage.ts';
import { kill } from './scenarios.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { FIRST_SNAPSHOT, SimulatedCdn } from './simulated-cdn.ts';
import { plain, Timeline } from './timeline.ts';
import type { Edit } from './world.ts';

/** A new name at a new address would be a new cache. */
const EDITS: readonly (readonly Edit[])[] = [
  ...([['port'], ['address'], ['name'], ['path']] as const),
  ...([
    ['port', 'path'],
    ['address', 'port'],
    ['name', 'path'],
    ['name', 'port'],
  ] as const),
];

export const EDIT_DATE = FIRST_SNAPSHOT.date + 1;

const FAULTS = [
  'nothing happens',
  'a monitor restarts',
  'a monitor restarts without its disk',
  'the monitors die',
  'Traffic Ops is unreachable',
  'other monitors are unreachable',
  'everything outside is unreachable',
] as const;

export class RandomEdit {
  readonly cdn: SimulatedCdn;
  readonly timeline: Timeline;
  readonly random: Random;
  readonly edits: ReadonlyMap<string, readonly Edit[]>;
  readonly fault: (typeof FAULTS)[number];
  /** The group or site that has the fault. */
  readonly place: string;
  /** True if caches let only the monitors of their own place in. */
  readonly hasFirewalls: boolean;
  /** The date of the newest snapshot, and the time at which it was taken. */
  date = FIRST_SNAPSHOT.date;
  #takenMs = 0;
  #isCutOff = false;

  constructor(seed: number) {
    const random = seededRandom(seed);
    const drawn = perhapsWithoutDefaults(drawOptions(random), seed);
    const options = {
      ...drawn,
      ...(random() < 0.15 && inLegacyMode(drawn)),
      unguarded: drawn.modes !== undefined || random() < 0.2 ? ['a-0'] : [],
      snapshotIntervalMs: drawn.modes === undefined ? pick(random, [5000, 20_000]) : 5000,
    };
    const cdn = new SimulatedCdn({ ...options, seed: ~seed });
    this.cdn = cdn;
    this.random = random;
    this.timeline = new Timeline(cdn.clock);
    this.fault = pick(random, FAULTS);
    this.place = pick(random, cdn.caches).site;
    this.hasFirewalls = random() < 0.3 && cdn.rules.protocol === 'optimistic';
    cdn.pathOf = ({ group }, { site }) =>
      (this.hasFirewalls && group !== site) || (this.#isCutOff && this.#crossesBorder(group, site))
        ? 'silent'
        : 'open';

    const [edits, one] = [pick(random, EDITS), pick(random, cdn.caches)];
    const alike = (key: keyof SimulatedCache): SimulatedCache[] =>
      cdn.caches.filter((other) => other[key] === one[key]);
    const edited = pick(random, [cdn.caches, cdn.caches, cdn.caches, alike('site'), [one]]);
    const lacks = pick(random, [edits, edits.slice(-1)]).filter((edit) => edit !== 'name');
    const unprepared = pick(random, [[], alike('cachegroup'), alike('site')]).filter((cache) =>
      edited.includes(cache),
    );
    this.edits = new Map(edited.map(({ name }) => [name, edits]));
    for (const cache of unprepared) cache.lacks = lacks;
    this.timeline.add(plain({ ...options, hasFirewalls: this.hasFirewalls }));
    this.timeline.add(`new ${edits}: ${[...this.edits.keys()].join(' ')}`);
    this.timeline.add(`not prepared for the ${lacks}: ${unprepared.map(({ name }) => name).join(' ')}`);
  }

  get ageMs(): number {
    return this.cdn.clock.nowMs - this.#takenMs;
  }

  takeSnapshot(): void {
    this.#publish('the snapshot is taken', EDIT_DATE, this.edits);
  }

  strike(): void {
    const { cdn, fault, place } = this;
    this.timeline.add(`in ${place}, ${fault}`);
    cdn.keepsDisks = fault !== 'a monitor restarts without its disk';
    this.#isCutOff = fault === 'everything outside is unreachable';
    if (fault.startsWith('a monitor restarts')) {
      cdn.monitors.findLast(({ group }) => group === place)?.kill();
      cdn.start();
    }
    if (fault === 'the monitors die') kill(cdn, place);
    if (fault === 'Traffic Ops is unreachable') cdn.reachesTrafficOps = ({ group }) => group !== place;
    if (fault === 'other monitors are unreachable' || this.#isCutOff)
      cdn.canConnect = (from, to) => !this.#crossesBorder(from.group, to.group);
  }

  repair(): void {
    const { cdn } = this;
    this.timeline.add('the fault ends');
    this.#isCutOff = false;
    cdn.canConnect = cdn.reachesTrafficOps = () => true;
    cdn.start();
  }

  /** Prepares all caches, or takes the edit back. Returns the date of the snapshot that should apply then. */
  correct(): number {
    if (this.random() < 0.5) return this.#publish('the edit is taken back', EDIT_DATE + 1, new Map());
    this.timeline.add('all caches are prepared');
    for (const cache of this.cdn.caches) cache.lacks = [];
    return EDIT_DATE;
  }

  #publish(what: string, date: number, edits: RandomEdit['edits']): number {
    const snapshot = { ...FIRST_SNAPSHOT, date, edits };
    [this.date, this.#takenMs] = [date, this.cdn.clock.nowMs];
    this.timeline.add(what);
    for (const { name } of this.cdn.document.groups) this.cdn.snapshots.set(name, snapshot);
    return date;
  }

  #crossesBorder(one: string, other: string): boolean {
    return (one === this.place) !== (other === this.place);
  }
}
