import { getHeapStatistics } from 'node:v8';
import { monitorName } from '../common/ids.ts';
import { messageOf, stackOf } from '../common/message-of.ts';
import { Slicer } from '../common/slicer.ts';
import { TrafficOpsFeed, type TrafficOpsFeedOptions } from '../common/traffic-ops/feed.ts';
import { parseDocument } from '../common/traffic-ops/json-document.ts';
import type { Snapshot } from '../common/traffic-ops/monitoring.ts';
import type { Work } from '../common/work.ts';
import { Availability } from './availability.ts';
import { CacheAuthorities } from './config/cache-authorities.ts';
import { CredentialFiles } from './config/credential-files.ts';
import { fixedKey } from './config/fixed-key.ts';
import type { Settings } from './config/settings.ts';
import { shortHostname } from './config/short-hostname.ts';
import { feedOptionsOf } from './feed-options.ts';
import { needsSnapshot } from './health/assigned-caches.ts';
import { type AvailabilityEvent, EventRing } from './health/events.ts';
import { AssignmentMissing } from './intake/assignment-choice.ts';
import { CachePolling } from './intake/cache-polling.ts';
import { healthConfigInSteps } from './intake/health-config.ts';
import { familiesOfHost, lackedFamilies } from './intake/host-families.ts';
import { replacedCaches } from './intake/polling-plan.ts';
import { eventLine } from './log/lines.ts';
import type { MonitorLogs } from './log/logs.ts';
import { pollingParameters } from './poll/polling-parameters.ts';
import { EventStream } from './serve/event-stream.ts';
import { readStaticPages, type StaticPages } from './serve/http/static-pages.ts';
import { type Identity, userAgentOf } from './serve/identity.ts';
import { watchGarbageCollection } from './serve/metrics/collection-pauses.ts';
import type { Served } from './serve/served.ts';
import { VerdictNews } from './serve/verdict-news.ts';
import { Serving } from './serving.ts';
import { Statistics } from './stats/statistics.ts';

/** How much of the heap the names and texts of all statistics may take. */
const HISTORY_HEAP_SHARE = 0.4;

/**
 * One Traffic Monitor: config → poll → parse → health → peers → groups → serve. Everything that decides is a
 * pure function or a class without I/O; this class connects them.
 */
export class TrafficMonitor {
  readonly #identity: Identity;
  readonly #logs: MonitorLogs;
  readonly #events: EventRing;
  readonly #eventStream: EventStream;
  readonly #news = new VerdictNews();
  /** config: the snapshots of Traffic Ops. */
  readonly #feed: TrafficOpsFeed;
  readonly #credentials: CredentialFiles;
  readonly #authorities: CacheAuthorities;
  /** poll → parse. */
  readonly #polling: CachePolling;
  readonly #statistics: Statistics;
  /** health → peers → groups. */
  readonly #availability: Availability;
  readonly #serving: Serving;
  #settings: Settings;
  /** The newest snapshot; it may still wait for an assignment. */
  #latest: { readonly snapshot: Snapshot; readonly document: unknown } | null = null;
  /** Applies snapshots, assignments and changed duties in slices, one after the other. */
  readonly #changes = new Slicer({ isSerial: true });
  /** Changes that wait there. One of each kind is enough: it uses what is newest when it starts. */
  readonly #waiting = new Map<'snapshot' | 'duties', Promise<void>>();
  #isStopped = false;
  /** The snapshot in force. */
  #snapshot: Snapshot | null = null;
  #warned: ReadonlySet<string> = new Set();
  #healthIntervalMs = 0;
  #errors = 0;
  #draining = false;

  constructor(settings: Settings, identity: Identity, logs: MonitorLogs) {
    this.#settings = settings;
    this.#identity = identity;
    this.#logs = logs;
    this.#events = new EventRing(settings.monitor.maxEvents);
    this.#eventStream = new EventStream(this.#events, identity.startedMs.toString(36));
    const onEvent = (event: AvailabilityEvent): void => this.#tell(event);
    const onFault = (error: unknown): void => this.reportUnexpected(error);
    // While the gate is closed, other monitors would ask for the news and get a 503.
    const onNews = (): void => {
      if (this.#availability.closedBecause('direct') === null) this.#news.publish();
    };
    this.#statistics = new Statistics(
      monitorName(shortHostname(settings)),
      onEvent,
      getHeapStatistics().heap_size_limit * HISTORY_HEAP_SHARE,
    );
    this.#feed = new TrafficOpsFeed(this.#feedOptions(settings));
    this.#credentials = new CredentialFiles({
      inUse: () => this.#settings.ops,
      onChange: (ops) => {
        this.#settings = { ...this.#settings, ops };
        this.#feed.reconfigure(this.#feedOptions(this.#settings));
      },
      log: logs.for('traffic-ops'),
    });
    this.#authorities = new CacheAuthorities(logs.for('poll'));
    this.#availability = new Availability({
      identity,
      settings: () => this.#settings,
      logs,
      statistics: this.#statistics,
      notReadyBecause: () => this.notReadyBecause(),
      // Without it at the end: an older version in the same pod would leave it in the Lease.
      trafficOpsProblem: () => (this.#draining ? null : this.#feed.status.lastingProblem),
      onEvent,
      onNews,
      onError: (component, message) => this.#error(component, message),
      onFault,
      onAssignment: () => void this.#applyLatest().catch(onFault),
      onDuties: () => this.#applyDuties(),
    });
    this.#polling = new CachePolling({
      userAgent: userAgentOf(identity),
      secureContext: () => this.#authorities.context,
      seed: shortHostname(settings),
      states: this.#availability.states,
      contact: this.#availability.contact,
      opinions: this.#availability.distributed?.opinions ?? null,
      statistics: this.#statistics,
      onNews,
      onError: (message) => this.#error('poll', message),
      onWarning: (message) => this.#logs.for('config').warning(message),
      onFault,
    });
    this.#serving = new Serving({
      served: this.#served(),
      events: this.#eventStream,
      news: this.#news,
      tallies: this.#polling.tallies,
      logs,
      closedBecause: (scope) => this.#availability.closedBecause(scope),
      notReadyBecause: () => this.notReadyBecause(),
      onError: (message) => this.#error('serve', message),
    });
  }

  /** Serves at once, 503 until the caches are known. Throws if it cannot serve at all. */
  async start(): Promise<void> {
    await this.#serving.listen(this.#settings, await this.#pages(this.#settings));
    await this.#serving.sendMetrics(this.#settings);
    await this.#authorities.follow(this.#settings.monitor.cachePollingCaFile);
    await this.#availability.distributed?.follow();
    this.#feed.start();
    this.#credentials.start();
  }

  /** SIGHUP: takes over new settings, and keeps all states. If it throws, the old settings stay in force. */
  async reload(settings: Settings): Promise<void> {
    const key = fixedKey(this.#settings, settings);
    if (key !== null) throw new Error(`${key} cannot be changed while the monitor runs; restart it`);
    this.#logs.reopen(settings.monitor.logs);
    await this.#serving.listen(settings, await this.#pages(settings));
    this.#settings = settings;
    this.#events.setLimit(settings.monitor.maxEvents);
    await this.#serving.sendMetrics(settings);
    await this.#authorities.follow(settings.monitor.cachePollingCaFile);
    await this.#availability.distributed?.follow();
    this.#feed.reconfigure(this.#feedOptions(settings));
    await this.#applyLatest();
  }

  /** Log rotation sends SIGHUP too. It needs the logs reopened even if the new settings are refused. */
  reopenLogs(): void {
    try {
      this.#logs.reopen(this.#settings.monitor.logs);
    } catch (error) {
      this.reportError(`the logs cannot be reopened, the old ones stay in use: ${messageOf(error)}`);
    }
  }

  /** Not ready any more, but serves for `drainMs`, so that routers and Services can choose other monitors. */
  async stop(drainMs: number): Promise<void> {
    this.#draining = true;
    this.#availability.distributed?.sources.reportNow();
    await new Promise((resolve) => setTimeout(resolve, drainMs));
    await this.#serving.stop();
    this.#isStopped = true;
    this.#polling.stop();
    await this.#availability.stop();
    this.#credentials.stop();
    this.#authorities.stop();
    await this.#feed.stop();
  }

  /** An error in what this process was asked to do. */
  reportError(message: string): void {
    this.#error('main', message);
  }

  /** An error that belongs to no request or poll. */
  reportUnexpected(error: unknown): void {
    this.#error('main', `unexpected error, a bug in this program; it keeps running: ${stackOf(error)}`);
  }

  /** Why routers should be sent to other monitors; null: they may be sent here. */
  notReadyBecause(): string | null {
    if (this.#draining) return 'it is shutting down';
    return this.#availability.closedBecause() ?? this.#availability.peering.unreadyBecause();
  }

  /** How many caches the CDN has, and how many of them routers may use. */
  get cacheCounts(): { readonly cdn: string; readonly available: number; readonly all: number } {
    const caches = this.#availability.combined.sorted;
    const available = caches.filter(({ isAvailable }) => isAvailable).length;
    return { cdn: this.#snapshot?.cdn ?? '', available, all: caches.length };
  }

  /** How long to go on serving after SIGTERM. */
  get drainMs(): number {
    return this.#settings.monitor.drainMs;
  }

  #pages({ monitor }: Settings): Promise<StaticPages> {
    return readStaticPages(monitor.staticFileDir, (message) => this.#error('serve', message));
  }

  #served(): Served {
    const availability = this.#availability;
    return {
      identity: this.#identity,
      states: availability.states,
      combined: availability.combined,
      peering: availability.peering,
      groups: availability.distributed,
      otherMonitors: availability.exchange,
      groupsView: (nowMs) => availability.groupsView(this.#snapshot, nowMs),
      statistics: this.#statistics,
      events: this.#events,
      cdnHistory: availability.history,
      settings: () => this.#settings,
      snapshot: () => this.#snapshot,
      trafficOps: () => this.#feed.status,
      history: () => this.#feed.history(),
      healthIntervalMs: () => this.#healthIntervalMs,
      errors: () => this.#errors,
      garbageCollection: watchGarbageCollection(),
      throttled: (poller) => this.#polling.costly.throttled(poller),
      recent: this.#polling.recent,
      guests: this.#polling.guests,
      monitorName: () => shortHostname(this.#settings),
      closedBecause: () => availability.closedBecause(),
    };
  }

  #feedOptions(settings: Settings): TrafficOpsFeedOptions {
    return feedOptionsOf(settings, {
      userAgent: userAgentOf(this.#identity),
      log: this.#logs.for('traffic-ops'),
      onSnapshot: async (snapshot) => {
        const { monitoring, crConfig } = snapshot;
        const bytes = needsSnapshot(monitoring) ? await crConfig.document.unpackAside() : null;
        const document = bytes === null ? null : await this.#changes.run(parseDocument(bytes));
        this.#latest = { snapshot, document };
        await this.#applyLatest();
      },
    });
  }

  /** For a new snapshot or assignment. If it cannot be applied, that is logged and nothing changes. */
  async #applyLatest(): Promise<void> {
    try {
      await this.#change('snapshot', () => this.#apply());
    } catch (error) {
      if (!(error instanceof AssignmentMissing)) throw error;
      this.#error('groups', `the snapshot is not applied, everything stays as it was: ${error.message}`);
    }
  }

  #change(kind: 'snapshot' | 'duties', begin: () => Work): Promise<void> {
    const waiting = this.#waiting.get(kind);
    if (waiting !== undefined) return waiting;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.set(kind, promise);
    resolve(this.#changes.run(this.#untilStopped(kind, begin)));
    return promise;
  }

  *#untilStopped(kind: 'snapshot' | 'duties', begin: () => Work): Work {
    this.#waiting.delete(kind);
    const work = begin();
    while (!this.#isStopped && work.next().done !== true) yield;
  }

  /** Polls and requests go on between the steps. Routers get the new CDN snapshot when all are done. */
  *#apply(): Work {
    if (this.#latest === null) return;
    const { snapshot, document } = this.#latest;
    const { monitor } = this.#settings;
    const { monitoring } = snapshot;
    const config = yield* healthConfigInSteps(monitoring, document, monitor);
    const { subjects } = config.health;
    const parameters = pollingParameters(monitoring);
    const applied = { snapshot, config, parameters };
    const polling = this.#polling;
    const replaced = yield* replacedCaches(subjects, this.#availability.states);
    const peerWarnings = yield* this.#availability.apply(applied, () =>
      polling.forgetRates(replaced, Date.now()),
    );
    yield;
    const pollingConfig = { config, monitoring, parameters, settings: monitor };
    const unusable = yield* polling.prepareInSteps(pollingConfig, this.#availability.elsewhere, Date.now());
    const polled = yield* polling.pollInSteps();
    const familyWarnings = lackedFamilies(subjects, monitor.cachePollingProtocol, familiesOfHost());
    yield* this.#availability.applyServices(applied);
    this.#snapshot = snapshot;
    this.#healthIntervalMs = parameters.healthIntervalMs;
    this.#warnOnce([
      ...config.warnings,
      ...parameters.warnings,
      ...familyWarnings,
      ...unusable,
      ...peerWarnings,
    ]);
    const log = this.#logs.for('config');
    log.info(
      `applied a snapshot of CDN ${snapshot.cdn} from ${snapshot.source}: ${polled} caches to poll every ${Math.round(parameters.healthIntervalMs)} ms`,
    );
  }

  /** This monitor polls other caches than before, under the same snapshot and assignment. */
  #applyDuties(): void {
    this.#availability.applyDuties();
    this.#change('duties', () =>
      this.#polling.setPolledElsewhere(this.#availability.elsewhere, Date.now()),
    ).catch((error) => this.reportUnexpected(error));
  }

  /** Logs a warning when it is new, not again with each snapshot that still has the problem. */
  #warnOnce(warnings: readonly string[]): void {
    const log = this.#logs.for('config');
    for (const warning of warnings) if (!this.#warned.has(warning)) log.warning(warning);
    this.#warned = new Set(warnings);
  }

  #tell(event: AvailabilityEvent): void {
    this.#eventStream.publish(this.#events.add(event));
    this.#availability.history.takeEvent(event);
    if (this.#logs.eventEnabled) this.#logs.event(eventLine(event));
  }

  #error(component: string, message: string): void {
    this.#errors++;
    this.#logs.for(component).error(message);
  }
}
