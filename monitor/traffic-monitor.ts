import { getHeapStatistics } from 'node:v8';
import { monitorName } from '../common/ids.ts';
import { Lifetime } from '../common/lifetime.ts';
import { messageOf, stackOf } from '../common/log.ts';
import { checkReplacement } from '../common/pem.ts';
import { hostsOfSite, listedSites } from '../common/sites/listed-sites.ts';
import { validityProblem } from '../common/traffic-ops/client-certificate.ts';
import { CredentialFiles } from './config/credential-files.ts';
import { cdnFileName, keyNeedingRestart, type Settings, shortHostname } from './config/settings.ts';
import type { MonitorContext } from './fleet/context.ts';
import { LegacyMode } from './fleet/legacy-mode.ts';
import { CertificateFiles } from './fleet/sites/certificate-files.ts';
import { type AvailabilityEvent, EventRing } from './health/events.ts';
import type { MonitorLogs } from './log/logs.ts';
import { Monitoring } from './monitoring.ts';
import { CacheAccess } from './pipeline/cache-access.ts';
import { DiskWatch } from './pipeline/disk-watch.ts';
import { forHost } from './pipeline/host-families.ts';
import { HostWatch } from './pipeline/host-watch.ts';
import { ChangeNotifications, SITE_RECENT_MS } from './serve/change-notifications.ts';
import { EventStream } from './serve/events.ts';
import { readStaticPages, type StaticPages } from './serve/http/static-pages.ts';
import { formatUserAgent, type Identity } from './serve/identity.ts';
import { watchGarbageCollection } from './serve/process-stats.ts';
import type { Served } from './serve/served.ts';
import { Serving } from './serving.ts';
import { Snapshots } from './snapshots.ts';
import { Statistics } from './stats/statistics.ts';

/** The share of the heap that the names and texts of all statistics may use. */
const HISTORY_HEAP_SHARE = 0.4;

/** One Traffic Monitor. Creates and starts its three parts: `Snapshots` → `Monitoring` → `Serving`. */
export class TrafficMonitor {
  readonly monitoring: Monitoring;
  readonly #snapshots: Snapshots;
  readonly #serving: Serving;
  readonly #logs: MonitorLogs;
  readonly #lifetime = new Lifetime((error) => this.reportUnexpected(error));
  readonly #events: EventRing;
  readonly #eventStream: EventStream;
  readonly #notifications = new ChangeNotifications();
  readonly #siteNotifications = new ChangeNotifications(undefined, SITE_RECENT_MS);
  readonly #credentials: CredentialFiles;
  readonly #access: CacheAccess;
  readonly #disk = new DiskWatch({
    backupFiles: () => [this.#settings.monitor.crConfigBackupFile, this.#settings.monitor.tmConfigBackupFile],
    backupProblem: () => this.#snapshots.feed.backupProblem,
  });
  /** Null without the key `site`. */
  readonly #siteFiles: CertificateFiles | null;
  readonly #host: HostWatch;
  /** The settings as the files have them. */
  #stated: Settings;
  #errors = 0;
  #isDraining = false;

  constructor(settings: Settings, identity: Identity, logs: MonitorLogs) {
    this.#stated = settings;
    this.#logs = logs;
    this.#events = new EventRing(settings.monitor.maxEvents);
    this.#eventStream = new EventStream(this.#events, identity.startedMs.toString(36));
    const lifetime = this.#lifetime;
    this.#host = new HostWatch(lifetime, logs.for('poll'), () => this.monitoring.applyAgain());
    lifetime.own(this.#disk);
    this.#access = new CacheAccess({
      settings: () => this.#settings.monitor,
      environment: process.env,
      userAgent: formatUserAgent(identity),
      log: logs.for('poll'),
      testerOf: (cache) => this.monitoring.snapshots.testerOf(cache),
      onChange: () => this.monitoring.applyAgain(),
    });
    lifetime.own(this.#access);
    // The feed may wait for a slow disk, so it stops after the polls.
    lifetime.defer(() => this.#snapshots.feed.stop());
    const { site } = settings.monitor;
    this.#siteFiles =
      site &&
      new CertificateFiles({
        settings: () => this.#settings.monitor.site ?? site,
        hosts: () => {
          const config = this.monitoring.applied?.snapshot.monitoring;
          return config === undefined ? [] : hostsOfSite(listedSites(config).sites, site.name);
        },
        log: logs.for('groups'),
        onChange: ({ pem }) => this.#serving.renewSiteCertificate(pem),
      });
    if (this.#siteFiles !== null) lifetime.own(this.#siteFiles);
    this.monitoring = this.#newMonitoring(identity);
    this.#snapshots = this.#newSnapshots(identity);
    this.#credentials = new CredentialFiles({
      inUse: () => this.#settings.ops,
      onChange: (ops) => {
        this.#stated = { ...this.#stated, ops };
        this.#snapshots.reconfigure();
      },
      log: logs.for('traffic-ops'),
    });
    lifetime.own(this.#credentials);
    this.#serving = this.#newServing(identity);
  }

  /** Starts serving; data routes answer 503 until the caches are known. Throws if it cannot listen. */
  async start(): Promise<void> {
    await this.#disk.start();
    await this.#siteFiles?.start();
    await this.#serving.listen(this.#settings, await this.#pages(this.#settings));
    const { site } = this.#settings.monitor;
    if (site && this.#siteFiles)
      await this.#serving.listenToSites(site.listener, this.#siteFiles.current.pem);
    this.#serving.sendMetrics(this.#settings);
    await this.#access.start();
    await this.monitoring.start();
    this.#snapshots.feed.start();
    this.#credentials.start();
  }

  /** Applies new settings and keeps all states. If it throws, the old settings stay in use. */
  async reload(settings: Settings): Promise<void> {
    const key = keyNeedingRestart(this.#stated, settings);
    if (key !== null) throw new Error(`${key} cannot be changed while the monitor runs; restart it`);
    checkReplacement(this.#settings.ops.clientCertificate, settings.ops.clientCertificate, validityProblem);
    if (settings.monitor.site !== null) await this.#siteFiles?.checkReload(settings.monitor.site);
    this.#logs.reopen(settings.monitor.logs, settings.monitor.logFormat);
    await this.#serving.listen(settings, await this.#pages(settings));
    this.#stated = settings;
    this.#events.setLimit(settings.monitor.maxEvents);
    this.#serving.sendMetrics(settings);
    await this.#access.reload();
    await this.monitoring.distributed?.sources.watch();
    this.#snapshots.reconfigure();
    this.monitoring.applyLatest();
  }

  /** Reopens the logs. Log rotation sends SIGHUP too, and needs this even if the new settings are refused. */
  reopenLogs(): void {
    try {
      this.#logs.reopen(this.#settings.monitor.logs, this.#settings.monitor.logFormat);
    } catch (error) {
      this.reportError(`the logs cannot be reopened, the old ones stay in use: ${messageOf(error)}`);
    }
  }

  /** Reports not ready but keeps serving for `drainMs`, so that clients can move to another monitor. */
  async stop(drainMs: number): Promise<void> {
    this.#isDraining = true;
    this.monitoring.recordStop();
    this.#serving.sendNews();
    this.monitoring.distributed?.sources.reportNow();
    await new Promise((resolve) => setTimeout(resolve, drainMs));
    await this.#lifetime.disposeAsync();
  }

  /** Logs and counts an error, such as a failed reload. */
  reportError(message: string): void {
    this.#error('main', message);
  }

  /** Logs and counts an internal error. */
  reportUnexpected(error: unknown): void {
    this.#error('main', `unexpected error, a bug in this program; it keeps running: ${stackOf(error)}`);
  }

  /** Returns the reason why routers should use other monitors, or null if this one is ready. */
  notReadyReason(): string | null {
    if (this.#isDraining) return 'it is shutting down';
    return this.monitoring.gateClosedReason() ?? this.monitoring.peering.notReadyReason();
  }

  /** The number of caches in the CDN, and of those that are available. */
  get cacheCounts(): { readonly cdn: string; readonly available: number; readonly all: number } {
    const caches = this.monitoring.combined.sorted;
    const available = caches.filter(({ isAvailable }) => isAvailable).length;
    return { cdn: this.monitoring.applied?.snapshot.cdn ?? '', available, all: caches.length };
  }

  /** The HTTP port, once the monitor has started. */
  get port(): number {
    return this.#serving.port;
  }

  /** The time to keep serving after SIGTERM. */
  get drainMs(): number {
    return this.#settings.monitor.drainMs;
  }

  #newSnapshots(identity: Identity): Snapshots {
    const sync = this.monitoring.snapshots;
    return new Snapshots({
      settings: () => this.#settings,
      userAgent: formatUserAgent(identity),
      log: this.#logs.for(cdnFileName(this.#settings.ops) === null ? 'traffic-ops' : 'cdn-file'),
      trials: {
        trial: (changes, signal) => sync.trial.run(changes, signal),
        needsNewSettings: (changes, signal) => sync.trial.needsNewSettings(changes, signal),
        isReleased: (id) => sync.isReleased(id),
        countAnswering: (removal) => this.monitoring.answering.count(removal),
      },
      onSnapshot: async (received) => {
        await this.#access.names.followCaches(received.snapshot.monitoring);
        await this.#host.follow(this.#access.fill(received.snapshot.monitoring));
        this.monitoring.receive(received);
      },
      onFeedEvent: (event) => this.monitoring.causes.feedEvent(event),
    });
  }

  #newMonitoring(identity: Identity): Monitoring {
    const context: MonitorContext = {
      self: monitorName(shortHostname(this.#settings)),
      userAgent: formatUserAgent(identity),
      startedMs: identity.startedMs,
      settings: () => this.#settings,
      secureContext: () => this.#access.secureContext,
      siteFiles: this.#siteFiles,
      logs: this.#logs,
      lifetime: this.#lifetime,
      notifyPeers: () => {
        this.#notifications.publish();
        this.#siteNotifications.publish();
      },
      onEvent: (event) => this.#publish(event),
      onError: (component, message) => this.#error(component, message),
      onFault: (error) => this.reportUnexpected(error),
    };
    const historyBytes = getHeapStatistics().heap_size_limit * HISTORY_HEAP_SHARE;
    return new Monitoring(context, {
      version: identity.version,
      access: this.#access,
      host: this.#host,
      statistics: new Statistics(context.self, context.onEvent, historyBytes),
      fetchSnapshot: () => this.#snapshots.feed.pollSoon(),
      ownReport: () => ({
        notReadyReason: this.notReadyReason(),
        trafficOpsProblem: this.#snapshots.feed.status.lastingProblem,
        diskProblem: this.#disk.problem ?? '',
        memoryProblem: this.monitoring.statDemand.memoryProblem ?? '',
        reach: { ...this.#snapshots.reach, lostFamily: this.monitoring.lostFamily() },
      }),
    });
  }

  #newServing(identity: Identity): Serving {
    return new Serving({
      lifetime: this.#lifetime,
      links: this.monitoring.mode.links,
      isShortOfCpu: () => this.monitoring.mode.pace.isShortOfCpu,
      access: this.#access,
      served: this.#served(identity),
      events: this.#eventStream,
      notifications: this.#notifications,
      siteNotifications: this.#siteNotifications,
      news: this.monitoring.news,
      counters: this.monitoring.polling.counters,
      logs: this.#logs,
      gateClosedReason: (scope) => this.monitoring.gateClosedReason(scope),
      notReadyReason: () => this.notReadyReason(),
      onError: (message) => this.#error('serve', message),
    });
  }

  #pages({ monitor }: Settings): Promise<StaticPages> {
    return readStaticPages(monitor.staticFileDir, (message) => this.#error('serve', message));
  }

  get #settings(): Settings {
    const monitor = forHost(this.#stated.monitor, this.#host.families);
    return monitor === this.#stated.monitor ? this.#stated : { ...this.#stated, monitor };
  }

  /** Returns the settings with the `statPolling` of the current plan, which may be on demand. */
  #settingsInForce(): Settings {
    const { monitor } = this.#settings;
    const { statPolling } = this.monitoring.applied?.caches.settings ?? monitor;
    if (statPolling === monitor.statPolling) return this.#settings;
    return { ...this.#settings, monitor: { ...monitor, statPolling } };
  }

  #served(identity: Identity): Served {
    const monitoring = this.monitoring;
    const { feed } = this.#snapshots;
    return {
      identity,
      states: monitoring.states,
      views: monitoring.mode.decider.views,
      combined: monitoring.combined,
      outliers: monitoring.protectionLoop.outliers,
      peering: monitoring.peering,
      network: monitoring.mode,
      legacy: monitoring.mode instanceof LegacyMode ? monitoring.mode : null,
      groups: monitoring.distributed,
      get otherMonitors() {
        return monitoring.distributed?.exchange?.isOn ? monitoring.distributed.exchange : null;
      },
      groupsView: (nowMs) => monitoring.groupsView(nowMs),
      statistics: monitoring.statistics,
      events: this.#events,
      cdnHistory: monitoring.history,
      routers: monitoring.news.routers,
      starts: monitoring.causes.starts,
      facts: monitoring.facts,
      settings: () => this.#settingsInForce(),
      snapshots: monitoring.snapshots,
      moved: monitoring.moved,
      disk: this.#disk,
      names: () => this.#access.names.status,
      snapshot: () => monitoring.snapshots.moves.published,
      trafficOps: () => feed.status,
      history: () => feed.history(),
      healthIntervalMs: () => monitoring.applied?.caches.parameters.healthIntervalMs ?? 0,
      errors: () => this.#errors,
      garbageCollection: watchGarbageCollection(),
      recent: monitoring.polling.recent,
      secondOpinions: monitoring.extraPolls,
      monitorName: () => monitoring.self,
      gateClosedReason: () => monitoring.gateClosedReason(),
    };
  }

  #publish(event: AvailabilityEvent): void {
    this.#eventStream.publish(this.#events.add(event));
    this.monitoring.recordEvent(event);
    if (this.#logs.eventEnabled) this.#logs.event(this.#logs.lines.event(event));
  }

  #error(component: string, message: string): void {
    this.#errors++;
    this.#logs.for(component).error(message);
  }
}
