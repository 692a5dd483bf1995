import { isDeepStrictEqual } from 'node:util';
import type { CacheName } from '../../common/ids.ts';
import { type Log, LogThrottle, messageOf } from '../../common/log.ts';
import { counted, someNames } from '../../common/message-text.ts';
import { isAhead } from '../../common/snapshot/cr-config.ts';
import { dateOfId, snapshotId } from '../../common/snapshot/guards/snapshot-id.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import { monotonicClock as clock } from '../../common/time.ts';
import type { ChangedCaches, SnapshotState, StateRequest } from '../api/snapshot-state-route.ts';
import { isPolledLocally } from '../health/cache-state.ts';
import { withOtherStatuses } from '../peers/other-statuses.ts';
import type { AddressBook } from '../pipeline/names/address-book.ts';
import type { Tester } from '../pipeline/names/known-name.ts';
import type { MonitorContext, MonitorParts } from './context.ts';
import type { Plan } from './plans/plan.ts';
import { AddressExchange } from './snapshot-sync/address-exchange.ts';
import { type Contact, Contacts, PAUSES_MS, type StateReader } from './snapshot-sync/contacts.ts';
import { FileCopies } from './snapshot-sync/file-copies.ts';
import { FollowedCaches } from './snapshot-sync/followed-caches.ts';
import { Moves, type MoveTimes } from './snapshot-sync/moves.ts';
import { SharedTrial } from './snapshot-sync/shared-trial.ts';
import type { TrySample } from './snapshot-sync/trial-polls.ts';

const TICK_MS = 250;

/** News passes through a few monitors within this time. */
const NEWS_MS = 3000;

/** Traffic Ops gets this long to send a snapshot that another monitor serves. Then that monitor sends its caches. */
const fetchMs = (caches: number): number => Math.min(2000 + caches, 15_000);

/** Other monitors get this long to apply a snapshot with moved or renamed caches, before routers get it from this one. */
const FOLLOW_MS = 5000;

const MAX_REMEMBERED_NEWS = 1000;

/**
 * Connects the parts in `snapshot-sync/`, which keep the monitors of a CDN on one snapshot. See
 * docs/concepts/changed-ports-and-names.md.
 */
export class SnapshotSync implements StateReader {
  readonly trial: SharedTrial;
  readonly moves: Moves;
  readonly #context: MonitorContext;
  readonly #parts: MonitorParts;
  /** As `monitor` in `SnapshotState`. */
  readonly #self: string;
  readonly #log: Log;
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
  #isConnected = false;

  /** @param addresses the caches that are listed by name */
  constructor(context: MonitorContext, parts: MonitorParts, addresses: AddressBook, trySample: TrySample) {
    const { site } = context.settings().monitor;
    const { mode, moved, polling } = parts;
    const { decider } = mode;
    const self = site ? `${site.name}/${context.self}` : context.self;
    this.#context = context;
    this.#parts = parts;
    this.#self = self;
    this.#log = context.logs.for('config');
    this.#addresses = new AddressExchange(self, addresses);
    this.#contacts = new Contacts(mode.links, this);
    mode.poller.add(this.#contacts);
    this.trial = new SharedTrial({
      self,
      clock,
      trySample,
      isPolledHere: (cache) => isPolledLocally(decider.views.get(cache) ?? { phase: 'remote' }),
      contacts: () => (mode.assignmentReason === null ? this.#contacts.current : null),
      onWait: () => this.#hurry(),
      onOvertaken: (id) => this.#fetchOnce(`overtaken by ${id}`),
    });
    const awaitsOthers = (waitedMs: number): boolean =>
      this.#contacts.current.some((one) => this.#isAwaited(one, waitedMs));
    this.moves = new Moves({ decider, moved, polling, mode, awaitsOthers });
  }

  /** The `snapshotId` whose caches this monitor follows. */
  get id(): string {
    return this.#parts.moved.snapshotId;
  }

  /** Returns this monitor's snapshot with the newer caches or the drains of other monitors. */
  follow(snapshot: Snapshot): Snapshot {
    const { isFromFile, caches } = snapshot.monitoring;
    this.#files = isFromFile ? (this.#files ?? new FileCopies(this.#self)) : null;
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
    this.#parts.moved.snapshotId = this.#files === null ? String(this.#caches.date) : snapshotId(snapshot);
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
  connect({ caches: { settings, parameters } }: Plan): void {
    const { links, poller } = this.#parts.mode;
    this.#contacts.apply({
      cdn: this.#cdn,
      links: settings.developerCaches.length > 0 ? [] : links.all,
      timeoutMs: 2 * settings.httpTimeoutMs,
      olderMoveMs: 2 * parameters.healthIntervalMs,
    });
    poller.pollNow(this.#contacts);
    if (!this.#isConnected) this.#context.lifetime.every(TICK_MS, () => this.#tick(clock.now()));
    this.#isConnected = true;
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
    const isReported = this.#parts.mode.reportedDateMs === 1000 * dateOfId(id);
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
    const [state, contacts] = [this.#parts.mode.decider.views.get(cache), this.#contacts.current];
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
    // The first request of a starting monitor has no news.
    if (id !== undefined && dateOfId(id) > dateOfId(this.id) && this.#remember(id)) this.#hurry();
    return {
      version: 1,
      cdn: this.#cdn,
      monitor: this.#self,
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
    this.#parts.mode.poller.pollNow(this.#contacts);
    this.#parts.gate.update();
  }

  pauseMs(contact: Contact): number {
    const { state, outcome } = contact;
    if (outcome === 'unknown') return PAUSES_MS.calm;
    const lacksTable = outcome === 'answered' && this.#addresses.lacksTableOf(contact);
    if (clock.now() < this.#hurriesUntilMs || lacksTable) return this.#parts.mode.pace.longer(PAUSES_MS.news);
    const differs = this.#isAhead(state) || this.#files?.hasOthers;
    return outcome === 'failed' || differs || this.trial.id !== undefined || this.#addresses.news !== ''
      ? PAUSES_MS.differing
      : PAUSES_MS.calm;
  }

  startRequest(contact: Contact): StateRequest {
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

  receive(state: SnapshotState | null, request: StateRequest, sentMs: number): void {
    if (request.since !== undefined) this.#isFetchingCaches = false;
    if (state !== null) this.#read(state, request, sentMs);
    this.#reviewLag(clock.now());
    this.#parts.gate.update();
  }

  #read(state: SnapshotState, { since }: StateRequest, sentMs: number): void {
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
    const log = this.#log;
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
    this.#parts.applyAgain();
  }

  #reviewLag(nowMs: number): void {
    const isBehind = this.#contacts.current.some(({ state }) => this.#isAhead(state));
    if (isBehind && this.#behindSinceMs === null) this.#hurry();
    this.#behindSinceMs = isBehind ? (this.#behindSinceMs ?? nowMs) : null;
  }

  #reviewFiles(nowMs: number): void {
    const log = this.#log;
    if (this.#files === null) return;
    this.#files.expire(nowMs);
    const [drains, differing] = [this.#wantedDrains, this.differingFiles];
    if (!isDeepStrictEqual(drains, this.#drains)) {
      log.info(
        `the CDN files of other monitors drain ${drains.length === 0 ? 'no cache now' : counted(drains)}`,
      );
      this.#parts.applyAgain();
    }
    if (differing.length === 0) {
      if (this.#throttle.reset('files')) log.info('all monitors have the same CDN file again');
    } else if (this.#throttle.admit('files', '', nowMs))
      log.warning(
        `the CDN file differs from the copy on ${someNames(differing)}; each monitor uses its own, so their verdicts may differ; give all monitors the same file`,
      );
  }

  get #wantedDrains(): readonly CacheName[] {
    return this.#parts.mode.decider.isShared ? (this.#files?.drains ?? []) : [];
  }

  /** Returns true if a monitor serves caches that this one may not know. A date in the future is a mistake. */
  #isAhead(state: SnapshotState | null): boolean {
    if (state === null || isAhead(dateOfId(state.id), Date.now())) return false;
    return Math.min(state.changedDate, dateOfId(state.id)) > dateOfId(this.id);
  }

  #isAwaited({ name, state, outcome }: Contact, waitedMs: number): boolean {
    if (outcome !== 'answered' || state === null) return false;
    const hasApplied = state.id === this.id || dateOfId(state.id) >= this.#caches.changedDate;
    return hasApplied ? state.isMoving || this.#parts.mode.restsOnOldResultOf(name) : waitedMs < FOLLOW_MS;
  }

  #hurry(): void {
    this.#hurriesUntilMs = clock.now() + NEWS_MS;
  }

  #fetchOnce(reason: string): void {
    if (this.#remember(reason)) this.#parts.fetchSnapshot();
  }

  /** Returns false if it was remembered already. */
  #remember(news: string): boolean {
    if (this.#seenNews.size >= MAX_REMEMBERED_NEWS) this.#seenNews.clear();
    return this.#seenNews.size < this.#seenNews.add(news).size;
  }
}
