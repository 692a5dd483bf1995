import { isDeepStrictEqual } from 'node:util';
import type { CacheName } from '../../../common/ids.ts';
import { type Log, LogThrottle, messageOf } from '../../../common/log.ts';
import { counted, someNames } from '../../../common/message-text.ts';
import { isAhead } from '../../../common/snapshot/cr-config.ts';
import { dateOfId, snapshotId } from '../../../common/snapshot/guards/snapshot-id.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { monotonicClock as clock } from '../../../common/time.ts';
import type { ChangedCaches, SnapshotState, StateRequest } from '../../api/snapshot-state-route.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import { withOtherStatuses } from '../../peers/other-statuses.ts';
import type { AddressBook } from '../../pipeline/names/address-book.ts';
import type { Tester } from '../../pipeline/names/known-name.ts';
import type { Links } from '../links/links.ts';
import type { Plan } from '../plans/plan.ts';
import { AddressExchange } from './address-exchange.ts';
import { type Contact, Contacts, PAUSES_MS } from './contacts.ts';
import { FileCopies } from './file-copies.ts';
import { FollowedCaches } from './followed-caches.ts';
import { Moves, type MovesOptions, type MoveTimes } from './moves.ts';
import { SharedTrial } from './shared-trial.ts';
import type { TrySample } from './trial-polls.ts';

const TICK_MS = 250;

/** News passes through a few monitors within this time. */
const NEWS_MS = 3000;

/** Traffic Ops gets this long to send a snapshot that another monitor serves. Then that monitor sends its caches. */
const fetchMs = (caches: number): number => Math.min(2000 + caches, 15_000);

/** Other monitors get this long to apply a snapshot with moved or renamed caches, before routers get it from this one. */
const FOLLOW_MS = 5000;

const MAX_REMEMBERED_NEWS = 1000;

export interface SnapshotSyncOptions extends Pick<MovesOptions, 'decider' | 'moved' | 'pollSoon' | 'pace'> {
  /** As `monitor` in `SnapshotState`. */
  readonly self: string;
  readonly isDistributed: boolean;
  readonly links: Links;
  /** The caches that are listed by name. */
  readonly addresses: AddressBook;
  readonly log: Log;
  readonly trySample: TrySample;
  readonly awaitsAssignment: () => boolean;
  /** Returns the date of a newer snapshot that a report has named. It may be from a group that is out of reach. */
  readonly reportedDateMs: () => number | undefined;
  /** Asks Traffic Ops early. */
  readonly fetchSnapshot: () => void;
  /** Called when `follow` has another result. */
  readonly onChange: () => void;
  /** Called when the results from old addresses and ports have stopped counting. */
  readonly onMoved: () => void;
  /** Called when `waitingReason` may have changed. */
  readonly onProgress: () => void;
  readonly onFault: (error: unknown) => void;
}

/**
 * Connects the parts of this folder, which keep the monitors of a CDN on one snapshot. See
 * docs/concepts/changed-ports-and-names.md.
 */
export class SnapshotSync {
  readonly trial: SharedTrial;
  readonly moves: Moves;
  readonly #options: SnapshotSyncOptions;
  readonly #contacts: Contacts;
  readonly #addresses: AddressExchange;
  readonly #caches = new FollowedCaches();
  readonly #throttle = new LogThrottle();
  readonly #seenNews = new Set<string>();
  /** Null without a CDN file. */
  #files: FileCopies | null = null;
  #drains: readonly CacheName[] = [];
  #cdn = '';
  #fetchMs = 0;
  #ownNews = '';
  #hurriesUntilMs = 0;
  /** The time since which another monitor serves newer caches, and whether a request for them is running. */
  #behindSinceMs: number | null = null;
  #isFetchingCaches = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: SnapshotSyncOptions) {
    this.#options = options;
    this.#addresses = new AddressExchange(options.self, options.addresses);
    this.#contacts = new Contacts({
      ...options,
      pauseMs: (contact) => this.#pauseMs(contact),
      request: (contact) => this.#startRequest(contact),
      onResult: (state, request, sentMs) => {
        if (request.since !== undefined) this.#isFetchingCaches = false;
        if (state !== null) this.#receive(state, request, sentMs);
        this.#reviewLag(clock.now());
        options.onProgress();
      },
    });
    this.trial = new SharedTrial({
      ...options,
      clock,
      isPolledHere: (cache) => isPolledLocally(options.decider.views.get(cache) ?? { phase: 'remote' }),
      contacts: () => (options.awaitsAssignment() ? null : this.#contacts.current),
      onWait: () => this.#hurry(),
      onOvertaken: (id) => this.#fetchOnce(`overtaken by ${id}`),
    });
    this.moves = new Moves({
      ...options,
      awaitsOthers: (waitedMs) => this.#contacts.current.some((one) => this.#isAwaited(one, waitedMs)),
      onEnd: options.onMoved,
    });
  }

  /** The `snapshotId` whose caches this monitor follows. */
  get id(): string {
    return this.#options.moved.snapshotId;
  }

  /** Returns this monitor's snapshot with the newer caches or the drains of other monitors. */
  follow(snapshot: Snapshot): Snapshot {
    const { isFromFile, caches } = snapshot.monitoring;
    this.#files = isFromFile ? (this.#files ?? new FileCopies(this.#options.self)) : null;
    this.#files?.apply(snapshotId(snapshot), caches, clock.now());
    this.#drains = this.#wantedDrains;
    const statuses = new Map(this.#drains.map((name) => [name, 'ADMIN_DOWN']));
    return withOtherStatuses(this.#caches.follow(snapshot), statuses);
  }

  /** Call it before a plan changes any cache. Returns the new names of the caches that it renames. */
  applying({
    snapshot,
    caches: { monitoring, parameters },
    targets,
  }: Plan): ReadonlyMap<CacheName, CacheName> {
    const changes = this.#caches.apply(snapshot, monitoring);
    this.#fetchMs = fetchMs(monitoring.caches.size);
    this.#cdn = snapshot.crConfig.stats.CDN_name ?? '';
    this.#options.moved.snapshotId = this.#files === null ? String(this.#caches.date) : snapshotId(snapshot);
    // Each of two IP families needs a turn and a timeout, and the news may pass through a third group.
    const times = (): MoveTimes => {
      const timeoutMs = targets.reduce((most, one) => Math.max(most, one.timeoutMs), 0);
      const unsureMs = FOLLOW_MS + 2 * parameters.healthIntervalMs;
      return { unsureMs, limitMs: unsureMs + 2 * timeoutMs + parameters.peerIntervalMs };
    };
    this.moves.apply(snapshot, monitoring.caches, changes, times, clock.now());
    return changes.newNames;
  }

  /** Asks the monitors of this plan from now on. Call it once `links` has them. */
  connect({ peers, groups, caches: { settings, parameters } }: Plan): void {
    const all =
      groups === null
        ? peers.targets.map(({ peer, url }) => [{ name: peer, url: new URL(url).origin }])
        : this.#options.links.all.map(({ inTurn }) => inTurn);
    const links = settings.developerCaches.length > 0 ? [] : all;
    this.#contacts.apply({
      cdn: this.#cdn,
      links,
      timeoutMs: 2 * settings.httpTimeoutMs,
      olderMoveMs: 2 * parameters.healthIntervalMs,
    });
    this.#contacts.tick(clock.now());
    this.#timer ??= setInterval(() => {
      try {
        this.#tick(clock.now());
      } catch (error) {
        this.#options.onFault(error);
      }
    }, TICK_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Returns what the readiness gate waits for, or null. */
  waitingReason(): string | null {
    const isFetching =
      clock.now() < (this.#behindSinceMs ?? Number.NEGATIVE_INFINITY) + this.#fetchMs + NEWS_MS;
    if (this.#addresses.isStarting(this.#contacts.current, this.moves.isRunning, clock.now()))
      return 'it compares the addresses from DNS with those of other monitors';
    return isFetching || this.moves.hasUnproven ? 'its verdicts do not fit the newest snapshot yet' : null;
  }

  /** As in `TrafficOpsFeedOptions`. */
  isReleased(id: string): boolean {
    const isReported = this.#options.reportedDateMs() === 1000 * dateOfId(id);
    return isReported || id === this.id || this.#contacts.current.some(({ state }) => state?.id === id);
  }

  /** One monitor for each other copy of the CDN file, if copies keep differing. */
  get differingFiles(): readonly string[] {
    return this.#files?.differing(clock.now()) ?? [];
  }

  /** The base URLs of all other monitors. */
  get monitorUrls(): readonly string[] {
    return this.#contacts.urls;
  }

  /** Returns who tries new addresses of a cache, or null before it is in a plan. Go monitors share no addresses. */
  testerOf(cache: CacheName): Tester | null {
    const [state, contacts] = [this.#options.decider.views.get(cache), this.#contacts.current];
    if (state === undefined) return null;
    if (state.phase === 'online' || state.phase === 'unpollable' || state.monitored.status === 'OFFLINE')
      return 'unconfirmed';
    if (isPolledLocally(state)) return 'here';
    const isGo = ({ outcome, state }: Contact) =>
      outcome === 'unknown' || (state !== null && !state.addresses);
    return contacts.length === 0 || contacts.some(isGo) ? 'unconfirmed' : 'elsewhere';
  }

  /** Answers a request to `/api/snapshot-state`. Returns null until there is a plan. */
  state({ id, trial, news, since, table }: StateRequest): SnapshotState | null {
    if (this.id === '') return null;
    if (news !== undefined && news !== this.#ownNews && this.#remember(news)) this.#hurry();
    return {
      version: 1,
      cdn: this.#cdn,
      monitor: this.#options.self,
      id: this.id,
      changedDate: this.#files === null ? this.#caches.changedDate : 0,
      isMoving: this.moves.hasUnproven,
      trial: this.trial.state(trial),
      caches: since === undefined ? undefined : this.#caches.changesSince(Number(since)),
      ...this.#files?.state(id, clock.now()),
      addresses: this.#addresses.state(table !== undefined, clock.now()),
    };
  }

  #tick(nowMs: number): void {
    const { trial, moves } = this;
    this.#addresses.tick(this.#contacts.current, nowMs);
    const ofFile = `${this.id} ${this.#caches.date} ${this.#addresses.news}`;
    const version = this.#files === null ? this.#caches.changedDate : ofFile;
    const news = trial.id === undefined ? `${version}` : `${version} ${trial.id} ${trial.failure === null}`;
    if ((news !== this.#ownNews && this.#ownNews !== '') || moves.isRunning) this.#hurry();
    this.#ownNews = news;
    if (trial.id !== undefined && this.isReleased(trial.id)) this.#fetchOnce(`released ${trial.id}`);
    this.#reviewLag(nowMs);
    this.#reviewFiles(nowMs);
    moves.tick(nowMs, Date.now());
    this.#contacts.tick(nowMs);
    this.#options.onProgress();
  }

  #pauseMs(contact: Contact): number {
    const { state, outcome } = contact;
    if (outcome === 'unknown') return PAUSES_MS.calm;
    const lacksTable = outcome === 'answered' && this.#addresses.lacksTableOf(contact);
    if (clock.now() < this.#hurriesUntilMs || lacksTable) return this.#options.pace().longer(PAUSES_MS.news);
    const differs = this.#isAhead(state) || this.#files?.hasOthers;
    return outcome === 'failed' || differs || this.trial.id !== undefined || this.#addresses.news !== ''
      ? PAUSES_MS.differing
      : PAUSES_MS.calm;
  }

  #startRequest(contact: Contact): StateRequest {
    const isOverdue = clock.now() >= (this.#behindSinceMs ?? Number.POSITIVE_INFINITY) + this.#fetchMs;
    const ahead = this.#contacts.current.filter(
      (one) => one.outcome === 'answered' && this.#isAhead(one.state),
    );
    // A Go monitor gives the date and the caches in two responses, which may be from different snapshots.
    const current = ahead.filter((one) => !this.#contacts.lacksRoute(one));
    const wantsCaches =
      isOverdue && !this.#isFetchingCaches && (current.length > 0 ? current : ahead).includes(contact);
    this.#isFetchingCaches ||= wantsCaches;
    return {
      id: this.id,
      trial: this.trial.id,
      news: this.#ownNews || undefined,
      since: wantsCaches ? this.id : undefined,
      table: this.#addresses.lacksTableOf(contact) ? 'yes' : undefined,
    };
  }

  #receive(state: SnapshotState, { since }: StateRequest, sentMs: number): void {
    const { trial, caches } = state;
    this.#files?.receive(state, sentMs);
    if (state.addresses !== undefined) this.#addresses.receive(state.addresses, sentMs);
    if (trial !== undefined) this.trial.receive(trial, sentMs);
    if (trial?.isOpen && dateOfId(trial.id) > dateOfId(this.trial.id ?? this.id))
      this.#fetchOnce(`trial ${trial.id}`);
    if (!this.#isAhead(state)) return;
    this.#fetchOnce(`released ${state.id}`);
    if (caches !== undefined && since === this.id) this.#followCaches(state, caches);
  }

  #followCaches({ id, monitor }: SnapshotState, caches: ChangedCaches): void {
    const { log, onChange } = this.#options;
    const subject = `monitor ${monitor} has a newer snapshot, date ${id}`;
    try {
      this.#caches.receive(dateOfId(id), caches);
    } catch (error) {
      if (this.#throttle.admit('caches', id, clock.now()))
        log.warning(
          `${subject}, but its caches are unusable: ${messageOf(error)}; the own ones stay; check Traffic Ops`,
        );
      return;
    }
    log.info(`${subject}: its caches, addresses and ports apply until this monitor has it too`);
    onChange();
  }

  #reviewLag(nowMs: number): void {
    const isBehind = this.#contacts.current.some(({ state }) => this.#isAhead(state));
    if (isBehind && this.#behindSinceMs === null) this.#hurry();
    this.#behindSinceMs = isBehind ? (this.#behindSinceMs ?? nowMs) : null;
  }

  #reviewFiles(nowMs: number): void {
    const { log, onChange } = this.#options;
    if (this.#files === null) return;
    this.#files.expire(nowMs);
    const [drains, differing] = [this.#wantedDrains, this.differingFiles];
    if (!isDeepStrictEqual(drains, this.#drains)) {
      log.info(
        `the CDN files of other monitors drain ${drains.length === 0 ? 'no cache now' : counted(drains)}`,
      );
      onChange();
    }
    if (differing.length === 0) {
      if (this.#throttle.reset('files')) log.info('all monitors have the same CDN file again');
    } else if (this.#throttle.admit('files', '', nowMs))
      log.warning(
        `the CDN file differs from the copy on ${someNames(differing)}; each monitor uses its own, so their verdicts may differ; give all monitors the same file`,
      );
  }

  get #wantedDrains(): readonly CacheName[] {
    return this.#options.isDistributed ? (this.#files?.drains ?? []) : [];
  }

  /** Returns true if a monitor serves caches that this one may not know. A date in the future is a mistake. */
  #isAhead(state: SnapshotState | null): boolean {
    if (state === null || isAhead(dateOfId(state.id), Date.now())) return false;
    return Math.min(state.changedDate, dateOfId(state.id)) > dateOfId(this.id);
  }

  #isAwaited({ state, outcome }: Contact, waitedMs: number): boolean {
    if (outcome !== 'answered' || state === null) return false;
    const hasApplied = state.id === this.id || dateOfId(state.id) >= this.#caches.changedDate;
    return hasApplied ? state.isMoving : waitedMs < FOLLOW_MS;
  }

  #hurry(): void {
    this.#hurriesUntilMs = clock.now() + NEWS_MS;
  }

  #fetchOnce(reason: string): void {
    if (this.#remember(reason)) this.#options.fetchSnapshot();
  }

  /** Returns false if it was remembered already. */
  #remember(news: string): boolean {
    if (this.#seenNews.size >= MAX_REMEMBERED_NEWS) this.#seenNews.clear();
    return this.#seenNews.size < this.#seenNews.add(news).size;
  }
}
