import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import type { CacheName, GroupName } from '../../../common/ids.ts';
import { groupOfSite } from '../../../common/sites/site-names.ts';
import type { ReportedValues, reportRequest } from '../../api/observations-route.ts';
import type { TypeOf } from '../../api/shapes.ts';
import { hasOwnVerdict } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { PollResults } from '../../health/local-polls.ts';
import type { Decider } from '../../peers/decider.ts';
import type { Link, Links } from '../links/links.ts';
import { MissingRouteError } from '../links/monitor-client.ts';
import type { Pace } from '../verdicts/pace.ts';
import { NEVER } from '../verdicts/timing.ts';
import {
  type CacheValues,
  isAnswered,
  NO_VALUES,
  ownValues,
  prefersOwnValues,
  type Substitute,
  withCapacityOf,
} from './cache-values.ts';
import { ReceivedValues } from './received-values.ts';
import {
  type Numbering,
  type Origin,
  type Poller,
  readValues,
  type ValuesRow,
  writeValues,
} from './values-format.ts';

type ValuesRequest = Pick<TypeOf<typeof reportRequest>, 'values' | 'layout'>;

/** What the state machine knows. */
interface Known {
  readonly pace: Pace;
  readonly caches: {
    readonly layout: Numbering;
    get(cache: CacheName): { readonly name: CacheName; readonly index: number } | undefined;
    /** This news is faster than the values. */
    isAnswering(cache: CacheName): boolean;
  };
}

export interface ValuesExchangeOptions {
  readonly self: string;
  readonly links: Links;
  readonly verdicts: { readonly known: Known; readonly views: Pick<Decider['views'], 'get'> };
  readonly parts: {
    readonly states: Pick<CacheStates, 'sorted' | 'polledLocally'>;
    /** As in `ExtraPolls`. */
    readonly extraPolls: {
      readonly withOpinions: Iterable<CacheName>;
      opinionsOf(cache: CacheName): PollResults | null;
    };
  };
  /** The monotonic clock. */
  readonly now: () => number;
}

export interface ValuesPlan {
  readonly document: AssignmentDocument;
  /** This monitor's site, or null without sites. */
  readonly site: string | null;
  readonly peerIntervalMs: number;
  readonly healthIntervalMs: number;
}

/** The interval grows with the CDN, so the bytes per second do not: 25 s for 5,000 caches. */
const INTERVAL_MS_PER_CACHE = 5;
const MIN_INTERVAL_MS = 1000;

/** While only the history reads values, they are fetched this many times less often, but once a minute. */
const IDLE = { factor: 5, maxIntervalMs: 60_000 };

/** The web UI repeats its requests well within this time. */
const WATCH_MS = 30_000;

/** Members of one group are close to each other, and their delay adds to that between groups. */
const MEMBER_SPEEDUP = 4;

/** The time that a failed request may cost on the way. */
const DELAY_MS = 5000;

interface Source {
  /** The start of the last request that has asked for values and got a report. */
  askedMs: number;
  /** Until this time its values have readers, here or on a monitor that gets them from this one. */
  watchedUntilMs: number;
}

/** Adds load, traffic and capacity to some reports, and keeps those of others. Of the verdicts, only the minimum uses them. */
export class ValuesExchange {
  /** Changes whenever values may have arrived or expired. */
  revision = 0;
  readonly #options: ValuesExchangeOptions;
  readonly #received = new ReceivedValues();
  readonly #fromDeputies = new ReceivedValues();
  readonly #sources = new WeakMap<Link, Source>();
  #plan: ValuesPlan | null = null;
  #localGroups: readonly GroupName[] = [];
  #startedMs: number | null = null;
  /** The period in which clients read this monitor's values. */
  #watched = { fromMs: NEVER, untilMs: NEVER };

  constructor(options: ValuesExchangeOptions) {
    this.#options = options;
  }

  apply(plan: ValuesPlan): void {
    const { verdicts, now } = this.#options;
    this.#plan = plan;
    this.#localGroups = plan.document.groups.flatMap(({ name, isSite }) => (isSite ? [] : name));
    this.#startedMs ??= now();
    for (const rows of [this.#received, this.#fromDeputies])
      rows.keepOnly({ has: (cache) => verdicts.views.get(cache) !== undefined });
  }

  /** Returns `values` for a request for a whole report, or undefined while none are due. */
  wanted(link: Link): ValuesRequest['values'] {
    const nowMs = this.#options.now();
    const { askedMs, watchedUntilMs } = this.#sourceOf(link);
    const isWatched = nowMs < watchedUntilMs;
    const usualMs = isWatched ? this.#intervalMs : this.#idleIntervalMs;
    // Without readers, it is enough to get each poll once.
    const roundMs = isWatched ? 0 : Math.min(usualMs, this.#plan?.healthIntervalMs ?? 0);
    const intervalMs = link.kind === 'member' ? Math.max(usualMs / MEMBER_SPEEDUP, roundMs) : usualMs;
    // Monitors that start together have no values yet, so the first rounds are closer.
    const firstMs = Math.min(intervalMs, (askedMs - (this.#startedMs ?? nowMs)) / 2);
    const pauseMs = this.#options.verdicts.known.pace.longer(Math.max(this.#shortestIntervalMs, firstMs));
    // Half an interval less selects the nearest report.
    if (nowMs < askedMs + pauseMs - (this.#plan?.peerIntervalMs ?? 0) / 2) return undefined;
    this.revision++;
    return isWatched ? 'watched' : 'idle';
  }

  /** Takes `values` of a report from the monitor at `url`, if the request has asked for them. */
  receive(link: Link, url: string, reported: unknown, sentMs: number): void {
    const { caches } = this.#options.verdicts.known;
    const oldestMs = this.#oldestMs;
    this.#sourceOf(link).askedMs = sentMs;
    this.revision++;
    for (const { cache: name, values, origin } of readValues(reported, caches.layout, sentMs)) {
      const [cache, group] = [caches.get(name)?.name, this.groupOf(origin)];
      const isMember = group === this.#plan?.document.group;
      if (cache === undefined || (isMember && origin.monitor === this.#options.self)) continue;
      const store = origin.isCheck ? this.#fromDeputies : this.#received;
      store.record({ cache, values, origin }, isMember ? `member ${origin.monitor}` : group, url, oldestMs);
    }
  }

  /** Makes all sources due, because caches have changed owners. */
  refresh(): void {
    for (const link of this.#options.links.all) this.#sourceOf(link).askedMs = NEVER;
  }

  /** Notes that a client has read the values, which makes them refresh more often. */
  watch(): void {
    const nowMs = this.#options.now();
    const { fromMs, untilMs } = this.#watched;
    this.#watched = { fromMs: nowMs < untilMs ? fromMs : nowMs, untilMs: this.#watchEndMs };
    this.#watchLinks(this.#options.links.all);
  }

  /** This monitor, or null until there is a plan. */
  get self(): Poller | null {
    const plan = this.#plan;
    return plan && { monitor: this.#options.self, group: plan.document.group, site: plan.site };
  }

  /** About the time in which the values of all caches that others poll are replaced, while clients read them. */
  get othersIntervalMs(): number {
    const { sorted, polledLocally } = this.#options.parts.states;
    return INTERVAL_MS_PER_CACHE * (sorted.length - polledLocally.length);
  }

  /** Returns the values that other monitors report for a cache. */
  of(cache: CacheName): CacheValues {
    return this.#received.valuesOf(cache, this.#oldestMs);
  }

  /** Returns the values of a monitor that reaches a cache: from another one's polls, or else from second opinions. */
  substituteOf(cache: CacheName): Substitute | null {
    const { self, parts, verdicts } = this.#options;
    if (!verdicts.known.caches.isAnswering(cache)) return null;
    const polled = this.#received.current(cache, this.#oldestMs);
    if (polled !== null && isAnswered(polled.values))
      return { values: polled.values, monitor: polled.origin.monitor };
    const polls = parts.extraPolls.opinionsOf(cache);
    if (polls !== null) return { values: ownValues({ polls }), monitor: self };
    const opinion = this.#fromDeputies.current(cache, this.#oldestMs);
    return opinion && { values: opinion.values, monitor: opinion.origin.monitor };
  }

  /** Returns the monitor that has measured the current values of a cache, if another one has. */
  pollerOf(cache: CacheName): Poller | null {
    return this.#received.current(cache, this.#oldestMs)?.origin ?? null;
  }

  /** Returns the name that a monitor's group has here. Another site counts as one group. */
  groupOf({ group, site }: Poller): string {
    return site === null || site === this.#plan?.site ? group : groupOfSite(site, this.#localGroups);
  }

  /**
   * Returns the monitors that lead to the poller of a cache, the best first: the one that sent its values, and
   * those of its owners. `error` is set for those that cannot be asked.
   */
  pathsTo(cache: CacheName, owners: readonly GroupName[]): { url: string; error?: unknown }[] {
    const via = this.#received.current(cache, this.#oldestMs)?.via ?? '';
    const { links } = this.#options;
    const paths = links.all.flatMap(({ group, inTurn, rotation }) =>
      inTurn.flatMap(({ name, url }) => {
        if (url !== via && !owners.includes(group)) return [];
        if (!rotation.isAnswering(name)) return { url, error: 'it does not respond' };
        return links.sendsReports(name) ? { url } : { url, error: new MissingRouteError() };
      }),
    );
    return paths.sort((a, b) => Number(b.url === via) - Number(a.url === via));
  }

  /** Returns `values` for a report: this monitor's own, and those that it has from the monitors of `groups`. */
  write({ values, layout }: ValuesRequest, groups: ReadonlySet<string>): ReportedValues | undefined {
    const { self } = this;
    if (values === undefined || self === null) return undefined;
    const { parts, verdicts, links, now } = this.#options;
    const { states, extraPolls } = parts;
    const { caches } = verdicts.known;
    if (values === 'watched') this.#watchLinks(links.all.filter(({ group }) => groups.has(group)));
    const isWanted = (poller: Poller): boolean => groups.has(this.groupOf(poller));
    const [nowMs, oldestMs] = [now(), this.#oldestMs];
    const origin = { ...self, takenMs: nowMs, isCheck: false };
    const deputyOrigin = { ...origin, isCheck: true };
    const rows: (ValuesRow & { readonly index: number })[] = [];
    const names = new Set([
      ...states.polledLocally.map(({ monitored }) => monitored.name),
      ...extraPolls.withOpinions,
      ...[this.#received, this.#fromDeputies].flatMap((store) => store.cachesFrom(isWanted)),
    ]);
    for (const cache of names) {
      const [state, index] = [verdicts.views.get(cache), caches.get(cache)?.index];
      if (state === undefined || index === undefined) continue;
      const add = (values: CacheValues, origin: Origin): number =>
        rows.push({ cache, index, values, origin });
      const found = this.#received.current(cache, oldestMs);
      const other = found !== null && isWanted(found.origin) ? found : null;
      if (hasOwnVerdict(state) && prefersOwnValues(state, other?.values ?? NO_VALUES))
        add(withCapacityOf(ownValues(state), this.#received.valuesOf(cache, oldestMs)), origin);
      else if (other !== null) add(other.values, other.origin);
      const polls = extraPolls.opinionsOf(cache);
      const opinion = this.#fromDeputies.current(cache, oldestMs);
      if (polls !== null) add(ownValues({ polls }), deputyOrigin);
      else if (opinion !== null && isWanted(opinion.origin)) add(opinion.values, opinion.origin);
    }
    return writeValues(rows, caches.layout.hash, layout, nowMs);
  }

  #sourceOf(link: Link): Source {
    return this.#sources.getOrInsertComputed(link, () => ({ askedMs: NEVER, watchedUntilMs: NEVER }));
  }

  #watchLinks(links: readonly Link[]): void {
    const untilMs = this.#watchEndMs;
    for (const link of links) this.#sourceOf(link).watchedUntilMs = untilMs;
  }

  get #shortestIntervalMs(): number {
    return Math.max(MIN_INTERVAL_MS, this.#plan?.peerIntervalMs ?? 0);
  }

  get #intervalMs(): number {
    return Math.max(
      this.#shortestIntervalMs,
      INTERVAL_MS_PER_CACHE * this.#options.parts.states.sorted.length,
    );
  }

  get #idleIntervalMs(): number {
    return Math.max(this.#intervalMs, Math.min(IDLE.factor * this.#intervalMs, IDLE.maxIntervalMs));
  }

  /** It outlasts the next request of another monitor. */
  get #watchEndMs(): number {
    return this.#options.now() + Math.max(WATCH_MS, maxAgeMs(this.#intervalMs));
  }

  /** The shorter limit applies once the frequent requests have had the time to replace all values. */
  get #oldestMs(): number {
    const nowMs = this.#options.now();
    const { fromMs, untilMs } = this.#watched;
    const oldestMs = nowMs - maxAgeMs(this.#intervalMs);
    return fromMs <= oldestMs && nowMs < untilMs ? oldestMs : nowMs - maxAgeMs(this.#idleIntervalMs);
  }
}

/** Values may pass a member, another group and a third one. */
const maxAgeMs = (intervalMs: number): number => 3 * intervalMs + DELAY_MS;
