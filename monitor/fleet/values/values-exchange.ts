import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import type { CacheName, GroupName } from '../../../common/ids.ts';
import type { Log } from '../../../common/log.ts';
import { keepOnly } from '../../../common/maps.ts';
import { groupOfSite } from '../../../common/sites/site-names.ts';
import { VALUES_ROUTE } from '../../api/paths.ts';
import { hasOwnVerdict } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { PollResults } from '../../health/local-polls.ts';
import { Unreadable } from '../../parse/unreadable.ts';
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
import { isSourceOf, relaysOf, type ValuesScope, valuesQuery } from './value-sources.ts';
import { type Names, type Poller, readValues, type ValuesRow, writeValues } from './values-format.ts';

export interface ValuesExchangeOptions {
  readonly self: string;
  readonly links: Links;
  readonly isDeveloperMonitor: boolean;
  readonly states: Pick<CacheStates, 'sorted' | 'polledLocally' | 'get'>;
  readonly views: Pick<Decider['views'], 'get'>;
  /** Returns the caches for which `opinionsOf` may have a result. */
  readonly cachesWithOpinions: () => Iterable<CacheName>;
  /** Returns the current results of this monitor's second opinions of a cache, if they are answered. */
  readonly opinionsOf: (cache: CacheName) => PollResults | null;
  /** Returns true if any monitor gets answers from a cache. This news is faster than the values. */
  readonly isAnswering: (cache: CacheName) => boolean;
  readonly log: Pick<Log, 'warning'>;
  readonly pace: () => Pace;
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

const TIMEOUT_MS = 5000;
const MAX_BYTES = 32 * 2 ** 20;

/** A round tries at most this many monitors of a source, and then as many others. */
const MAX_ATTEMPTS = 3;

interface Polled {
  readonly link: Link;
  names: Names | null;
  /** The monitor that sent the last values. If it has passed them on, it is asked before other relays. */
  via: string | null;
  /** The start of the last round, or minus infinity if the next one is due now. */
  startedMs: number;
  /** Until this time its values have readers, here or on a monitor that gets them from this one. */
  watchedUntilMs: number;
  rounds: number;
  isRunning: boolean;
}

/** Gets load, traffic and capacity of the caches that other monitors poll. Of the verdicts, only the minimum uses them. */
export class ValuesExchange {
  /** Changes whenever values may have arrived or expired. */
  revision = 0;
  readonly #options: ValuesExchangeOptions;
  readonly #received = new ReceivedValues();
  readonly #fromDeputies = new ReceivedValues();
  readonly #polled = new Map<Link, Polled>();
  /** The errors of the monitors whose last request has failed, by URL. */
  readonly #failures = new Map<string, unknown>();
  #urls: ReadonlySet<string> = new Set();
  #plan: ValuesPlan | null = null;
  #startedMs: number | null = null;
  /** The period in which clients read this monitor's values. */
  #watched = { fromMs: NEVER, untilMs: NEVER };

  constructor(options: ValuesExchangeOptions) {
    this.#options = options;
  }

  /** Uses the current links from now on. */
  apply(plan: ValuesPlan): void {
    const { links, states, now } = this.#options;
    this.#plan = plan;
    this.#startedMs ??= now();
    this.#urls = new Set(links.all.flatMap(({ members }) => members.map(({ url }) => url)));
    keepOnly(this.#polled, new Set(links.all));
    keepOnly(this.#failures, this.#urls);
    for (const link of links.all)
      this.#polled.getOrInsertComputed(link, () => ({
        link,
        names: null,
        via: null,
        startedMs: NEVER,
        watchedUntilMs: NEVER,
        rounds: 0,
        isRunning: false,
      }));
    for (const rows of [this.#received, this.#fromDeputies])
      rows.keepOnly({ has: (cache) => states.get(cache) !== undefined });
  }

  /** Polls the sources that are due. Resolves when these polls have ended. */
  async tick(): Promise<void> {
    const nowMs = this.#options.now();
    const due = [...this.#polled.values()].filter(
      (one) => !one.isRunning && this.#dueMs(one, nowMs) <= nowMs,
    );
    await Promise.all(due.map((polled) => this.#poll(polled, nowMs)));
  }

  /** Makes all sources due, because caches have changed owners. */
  pollSoon(): void {
    for (const polled of this.#polled.values()) polled.startedMs = NEVER;
  }

  /** Notes that a client has read the values, which makes them refresh more often. */
  watch(): void {
    const nowMs = this.#options.now();
    const { fromMs, untilMs } = this.#watched;
    this.#watched = { fromMs: nowMs < untilMs ? fromMs : nowMs, untilMs: this.#watchEndMs };
    this.watchFor({ kind: 'all' });
  }

  /** Like `watch`, for the values that another monitor gets from this one. */
  watchFor(scope: ValuesScope): void {
    const site = this.#plan?.site ?? null;
    for (const polled of this.#polled.values())
      if (isSourceOf(polled.link, scope, site)) polled.watchedUntilMs = this.#watchEndMs;
  }

  stop(): void {
    this.#polled.clear();
  }

  /** This monitor, or null until there is a plan. */
  get self(): Poller | null {
    const plan = this.#plan;
    return plan && { monitor: this.#options.self, group: plan.document.group, site: plan.site };
  }

  /** About the time in which the values of all caches that others poll are replaced, while clients read them. */
  get othersIntervalMs(): number {
    const { sorted, polledLocally } = this.#options.states;
    return INTERVAL_MS_PER_CACHE * (sorted.length - polledLocally.length);
  }

  /** Returns the values that other monitors report for a cache. */
  of(cache: CacheName): CacheValues {
    return this.#received.valuesOf(cache, this.#oldestMs);
  }

  /** Returns the values of a monitor that reaches a cache: from another one's polls, or else from second opinions. */
  substituteOf(cache: CacheName): Substitute | null {
    const { self, opinionsOf, isAnswering } = this.#options;
    if (!isAnswering(cache)) return null;
    const polled = this.#received.current(cache, this.#oldestMs);
    if (polled !== null && isAnswered(polled.values))
      return { values: polled.values, monitor: polled.origin.monitor };
    const polls = opinionsOf(cache);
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
    if (site === null || site === this.#plan?.site) return group;
    const local = this.#plan?.document.groups.filter(({ isSite }) => !isSite) ?? [];
    return groupOfSite(
      site,
      local.map(({ name }) => name),
    );
  }

  /**
   * Returns the monitors that lead to the poller of a cache, the best first: the one that sent its values, and
   * those of its owners. `error` is set if the last request to one has failed.
   */
  pathsTo(cache: CacheName, owners: readonly GroupName[]): { url: string; error?: unknown }[] {
    const via = this.#received.current(cache, this.#oldestMs)?.via ?? '';
    const { all } = this.#options.links;
    const ofOwners = all.flatMap((link) =>
      owners.includes(link.group) ? link.inTurn.map(({ url }) => url) : [],
    );
    const answering = new Set(all.flatMap((link) => link.answering.map(({ url }) => url)));
    return [...new Set([via, ...ofOwners])]
      .filter((url) => this.#urls.has(url))
      .map((url) => ({
        url,
        error: this.#failures.get(url) ?? (answering.has(url) ? undefined : 'it does not respond'),
      }));
  }

  /** Writes the body of `/api/cache-values`, or returns null until there is a plan. */
  write(scope: ValuesScope, knownHash: string): string | null {
    const { self } = this;
    if (self === null || this.#plan === null) return null;
    const isWanted = ({ group, site }: Poller): boolean =>
      scope.kind === 'group'
        ? group === scope.name && site === self.site
        : scope.kind === 'site'
          ? site === scope.name
          : scope.kind === 'all';
    const [nowMs, oldestMs] = [this.#options.now(), this.#oldestMs];
    const origin = { ...self, takenMs: nowMs, isCheck: false };
    const deputyOrigin = { ...origin, isCheck: true };
    const hasOwn = scope.kind === 'own' || isWanted(self);
    const rows: ValuesRow[] = [];
    const { states, cachesWithOpinions } = this.#options;
    const own = hasOwn
      ? [...states.polledLocally.map(({ monitored }) => monitored.name), ...cachesWithOpinions()]
      : [];
    const received = [this.#received, this.#fromDeputies].flatMap((store) => store.cachesFrom(isWanted));
    for (const cache of [...new Set([...own, ...received])].sort()) {
      const state = this.#options.views.get(cache);
      if (state === undefined) continue;
      const found = this.#received.current(cache, oldestMs);
      const other = found !== null && isWanted(found.origin) ? found : null;
      const otherValues = other?.values ?? NO_VALUES;
      if (hasOwn && hasOwnVerdict(state) && prefersOwnValues(state, otherValues))
        rows.push({
          cache,
          values: withCapacityOf(ownValues(state), this.#received.valuesOf(cache, oldestMs)),
          origin,
        });
      else if (other !== null) rows.push(other);
      const polls = hasOwn ? this.#options.opinionsOf(cache) : null;
      const opinion = this.#fromDeputies.current(cache, oldestMs);
      if (polls !== null) rows.push({ cache, values: ownValues({ polls }), origin: deputyOrigin });
      else if (opinion !== null && isWanted(opinion.origin)) rows.push(opinion);
    }
    return writeValues(this.#plan.document.cdn, rows, knownHash, nowMs);
  }

  get #shortestIntervalMs(): number {
    return Math.max(MIN_INTERVAL_MS, this.#plan?.peerIntervalMs ?? 0);
  }

  get #intervalMs(): number {
    return Math.max(this.#shortestIntervalMs, INTERVAL_MS_PER_CACHE * this.#options.states.sorted.length);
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

  #dueMs({ link, startedMs, watchedUntilMs }: Polled, nowMs: number): number {
    const usualMs = nowMs < watchedUntilMs ? this.#intervalMs : this.#idleIntervalMs;
    // Without readers, it is enough to get each poll once.
    const roundMs = nowMs < watchedUntilMs ? 0 : Math.min(usualMs, this.#plan?.healthIntervalMs ?? 0);
    const intervalMs = link.kind === 'member' ? Math.max(usualMs / MEMBER_SPEEDUP, roundMs) : usualMs;
    // Monitors that start together have no values yet, so the first rounds are closer.
    const pauseMs = Math.min(intervalMs, (startedMs - (this.#startedMs ?? nowMs)) / 2);
    return startedMs + this.#options.pace().longer(Math.max(this.#shortestIntervalMs, pauseMs));
  }

  async #poll(polled: Polled, nowMs: number): Promise<void> {
    const { link } = polled;
    const { all, missing } = this.#options.links;
    polled.startedMs = nowMs;
    polled.isRunning = true;
    try {
      for (const url of this.#urlsOf(link).slice(0, MAX_ATTEMPTS))
        if ((await this.#ask(polled, url)) !== null) return;
      if (link.members.every(({ url }) => missing.has(url, VALUES_ROUTE))) return;
      const relays = relaysOf(link, all).flatMap((other) => {
        const urls = this.#urlsOf(other).filter((url) => !this.#failures.has(url));
        return urls.find((url) => url === polled.via) ?? urls.slice(0, 1);
      });
      for (const url of chooseRelays(polled, relays)) if (await this.#ask(polled, url)) return;
    } finally {
      polled.isRunning = false;
      polled.rounds++;
      this.revision++;
    }
  }

  #urlsOf({ answering }: Link): readonly string[] {
    const { missing } = this.#options.links;
    return answering.flatMap(({ url }) => (missing.isPaused(url, VALUES_ROUTE) ? [] : url));
  }

  /** Returns the number of rows that a monitor has sent, or null if the request has failed. */
  async #ask(polled: Polled, url: string): Promise<number | null> {
    const { links, isDeveloperMonitor, states, log, now } = this.#options;
    const { link, names: known } = polled;
    const sentMs = now();
    try {
      const idle = sentMs < polled.watchedUntilMs ? '' : '&idle';
      const query = `${valuesQuery(link, isDeveloperMonitor)}${idle}&known=${encodeURIComponent(known?.hash ?? '')}`;
      const limits = { timeoutMs: TIMEOUT_MS + states.sorted.length, maxBytes: MAX_BYTES };
      const body = await links.client.json(`${url}${VALUES_ROUTE}?${query}`, limits);
      const ownName = (name: CacheName): CacheName => states.get(name)?.monitored.name ?? name;
      const { names, rows } = readValues(body, this.#plan?.document.cdn ?? '', known, sentMs, ownName);
      this.#failures.delete(url);
      links.missing.delete(url, VALUES_ROUTE);
      if (rows.length > 0) polled.names = names;
      polled.via = rows.length > 0 ? url : null;
      const oldestMs = this.#oldestMs;
      for (const row of rows) {
        const store = row.origin.isCheck ? this.#fromDeputies : this.#received;
        if (states.get(row.cache) !== undefined) store.record(row, link.name, url, oldestMs);
      }
      return rows.length;
    } catch (error) {
      // The polls for verdicts already report monitors that cannot be reached.
      if (error instanceof Unreadable && !(this.#failures.get(url) instanceof Unreadable))
        log.warning(
          `cannot use the cache values from ${url}: ${error.message}; the web UI may lack load and traffic of its caches, verdicts are not affected; check that this is a monitor of this CDN`,
        );
      if (error instanceof MissingRouteError) links.missing.refused(url, VALUES_ROUTE);
      this.#failures.set(url, error);
      return null;
    }
  }
}

/** Values may pass a member, another group and a third one, and a request may time out on the way. */
const maxAgeMs = (intervalMs: number): number => 3 * intervalMs + TIMEOUT_MS;

/** Starts with the monitor that sent the last values. The others take turns, so that each is tried in time. */
function chooseRelays({ via, rounds }: Polled, urls: readonly string[]): readonly string[] {
  const first = rounds % Math.max(1, urls.length);
  const all = [...urls.filter((url) => url === via), ...urls.slice(first), ...urls.slice(0, first)];
  return [...new Set(all)].slice(0, MAX_ATTEMPTS);
}
