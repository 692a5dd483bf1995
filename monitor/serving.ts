import type { RequestListener } from 'node:http';
import type { Lifetime } from '../common/lifetime.ts';
import { stackOf } from '../common/log.ts';
import { monotonicNow } from '../common/time.ts';
import { announcementOf, NEWS_ROUTE } from './api/paths.ts';
import { type Settings, shortHostname } from './config/settings.ts';
import type { SitePem } from './fleet/links/certificate.ts';
import { FACTS_TICK_MS } from './fleet/monitor-facts.ts';
import type { MonitorNews } from './history/recording/monitor-news.ts';
import type { MonitorLogs } from './log/logs.ts';
import type { GateScope } from './peers/readiness-gate.ts';
import { Recount } from './peers/recount.ts';
import { type ChangeNotifications, NEWS_MS } from './serve/change-notifications.ts';
import type { EventStream } from './serve/events.ts';
import { SiteListener } from './serve/fleet/site-listener.ts';
import { HistoryService, type HistoryServiceOptions } from './serve/history-service.ts';
import { createApp, createDataApp, type DataOptions } from './serve/http/app.ts';
import { CertificateWatch, Listeners } from './serve/http/listeners.ts';
import { RequestCounters } from './serve/http/request-counters.ts';
import type { StaticPages } from './serve/http/static-pages.ts';
import { ownFacts } from './serve/member-facts.ts';
import { MdmSender } from './serve/metrics/mdm.ts';
import { type CertificatesInUse, OwnCertificates } from './serve/metrics/own-certificates.ts';
import { MetricsRegistry, monitorState } from './serve/metrics/registry.ts';
import { type StatsdOptions, StatsdSender } from './serve/metrics/statsd.ts';
import { createRoutes, createSiteRoutes } from './serve/routing/routes.ts';
import type { Served } from './serve/served.ts';

/** The time that responses in flight get to finish at shutdown. */
const CLOSE_GRACE_MS = 1000;

export interface ServingOptions extends Pick<HistoryServiceOptions, 'links' | 'isShortOfCpu'> {
  readonly served: Served;
  readonly events: EventStream;
  readonly notifications: ChangeNotifications;
  readonly siteNotifications: ChangeNotifications;
  readonly lifetime: Lifetime;
  readonly news: MonitorNews;
  readonly counters: Parameters<typeof monitorState>[1];
  readonly logs: MonitorLogs;
  readonly access: { readonly certificates: CertificatesInUse['polls'] };
  readonly gateClosedReason: (scope: GateScope) => string | null;
  /** Returns the reason why this monitor is not ready, or null if it is. */
  readonly notReadyReason: () => string | null;
  readonly onError: (message: string) => void;
}

/** Runs the HTTP listeners and sends metrics. */
export class Serving {
  readonly #options: ServingOptions;
  readonly #statsd: StatsdSender;
  readonly #mdm: MdmSender;
  readonly #listeners: Listeners;
  readonly #history: HistoryService;
  readonly #requestCounters = new RequestCounters((address, userAgent) =>
    this.#options.served.routers.asked(address, monotonicNow(), userAgent),
  );
  #pages: StaticPages = new Map();
  #site: SiteListener | null = null;

  constructor(options: ServingOptions) {
    this.#options = options;
    const { served, counters, notReadyReason, logs, lifetime } = options;
    const ownCertificates = new OwnCertificates();
    const metrics = new MetricsRegistry({
      state: () => ({
        ...monitorState(served, counters, this.#requestCounters, notReadyReason() === null),
        certificateExpiries: ownCertificates.expiries({
          https: this.#listeners.chain,
          polls: options.access.certificates,
          ops: served.settings().ops,
        }),
      }),
      perCache: () => served.settings().monitor.metricsPerCache,
      recount: new Recount(served, served.healthIntervalMs),
    });
    const statsd: StatsdOptions = {
      collect: () => metrics.collect(),
      monitor: () => shortHostname(served.settings()),
      log: logs.for('statsd'),
    };
    this.#statsd = lifetime.own(new StatsdSender(statsd));
    this.#mdm = lifetime.own(new MdmSender(statsd));
    this.#history = new HistoryService({
      served,
      links: options.links,
      isShortOfCpu: options.isShortOfCpu,
      log: logs.for('history'),
      onFault: (error) =>
        options.onError(
          `recording the history for the web UI failed, polls and verdicts are not affected: ${stackOf(error)}`,
        ),
    });
    this.#listeners = this.#createListeners(metrics);
    lifetime.defer(() => this.#close());
    lifetime.own(new CertificateWatch(this.#listeners, logs.for('serve')));
    lifetime.every(NEWS_MS, () => this.sendNews());
    lifetime.every(FACTS_TICK_MS, () => this.#sendFacts());
  }

  /** Opens the configured listeners. If that fails, it throws and keeps the old ones. */
  async listen(settings: Settings, pages: StaticPages): Promise<void> {
    await this.#listeners.apply(settings);
    this.#pages = pages;
    const { expiryWarning } = this.#listeners;
    if (expiryWarning !== null) this.#options.logs.for('serve').warning(expiryWarning);
  }

  /** The HTTP port, or 0 before `listen`. */
  get port(): number {
    return this.#listeners.ports[0] ?? 0;
  }

  /** Opens the port for other sites. */
  async listenToSites(address: string, pem: SitePem): Promise<void> {
    const { served, siteNotifications, logs } = this.#options;
    const app = createDataApp({
      ...this.#dataOptions(),
      routes: [...createSiteRoutes(served), this.#history.route],
      streams: new Map([[NEWS_ROUTE, (request, response) => siteNotifications.answer(request, response)]]),
    });
    this.#site = await SiteListener.open(address, app, pem, logs.for('groups'));
  }

  renewSiteCertificate(pem: SitePem): void {
    this.#site?.renew(pem);
  }

  /** Starts sending metrics to the configured receivers. */
  sendMetrics({ monitor }: Settings): void {
    this.#mdm.apply(monitor);
    this.#statsd.apply(monitor);
  }

  /** Sends the `MonitorNews` to the monitors that listen. */
  sendNews(): void {
    const { news, notifications, siteNotifications } = this.#options;
    const line = news.write();
    if (line !== null) for (const listeners of [notifications, siteNotifications]) listeners.sendNews(line);
  }

  /** The history is saved while the last responses finish. */
  async #close(): Promise<void> {
    const { events, notifications, siteNotifications } = this.#options;
    for (const streams of [events, notifications, siteNotifications]) streams.close();
    await Promise.all([
      this.#history.stop(),
      this.#listeners.close(CLOSE_GRACE_MS),
      this.#site?.close(CLOSE_GRACE_MS),
    ]);
  }

  #sendFacts(): void {
    const { served, notifications, siteNotifications } = this.#options;
    const [own, nowMs] = [ownFacts(served), monotonicNow()];
    const [main, site] = [served.facts.tick('main', own, nowMs), served.facts.tick('site', own, nowMs)];
    if (main !== null) notifications.sendNews(main);
    if (site !== null) siteNotifications.sendNews(site);
  }

  #createListeners(metrics: MetricsRegistry): Listeners {
    const { served, events, notifications, notReadyReason } = this.#options;
    const shared = { ...this.#dataOptions(), pages: () => this.#pages };
    const routes = [...createRoutes(served), this.#history.route];
    const eventStream: [string, RequestListener] = [
      '/api/events',
      (request, response) => events.answer(request, response),
    ];
    const webUi = createDataApp({
      ...shared,
      routes: routes.filter(({ isForWebUi }) => isForWebUi),
      streams: new Map([eventStream]),
    });
    const all = createApp({
      ...shared,
      routes,
      metrics: () => metrics.reply(),
      streams: new Map([
        eventStream,
        [NEWS_ROUTE, (request, response) => notifications.answer(request, response)],
      ]),
      notReadyReason,
    });
    return new Listeners(all, webUi);
  }

  #dataOptions(): Omit<DataOptions, 'routes' | 'streams'> {
    const { served, logs, gateClosedReason, onError } = this.#options;
    return {
      announcement: announcementOf(served.groups !== null),
      requestCounters: this.#requestCounters,
      gateClosedReason,
      onError,
      accessLog: () => (logs.accessEnabled ? (record) => logs.access(logs.lines.access(record)) : null),
      writeTimeoutMs: () => served.settings().monitor.serveWriteTimeoutMs,
    };
  }
}
