import assert from 'node:assert/strict';
import type { AssignmentDocument } from '../../../../common/assignment/document.ts';
import {
  type CacheName,
  cachegroupName,
  cdnName,
  type GroupName,
  groupName,
  monitorName,
} from '../../../../common/ids.ts';
import { planMonitoring } from '../../../planning/plan.ts';
import { cacheServer, networkInterface, profile, settings, snapshotOf } from '../../../testing/configs.ts';
import { TICK_MS } from '../timing.ts';
import type { FleetOptions, Request, Script } from './script.ts';
import { ScriptedMonitor } from './scripted-monitor.ts';

const GROUPS = {
  a: { members: 1, cachegroups: { a1: 3 } },
  b: { members: 1, cachegroups: { b1: 2 } },
  c: { members: 1, cachegroups: { c1: 2 } },
};

/** The interval of health polls and of reports. */
export const INTERVAL_MS = 3000;

const EARLY_SPACING_MS = 250;

/**
 * State machines that poll, report and tick as a test says, in a few milliseconds. Monitors are named `a-0` and caches
 * `a1-0`. It has no sockets, sites or takeovers; scenarios that need those are in `e2e/simulation`.
 */
export class ScriptedFleet implements Script {
  nowMs = 1_000_000;
  /** Every request to a cache so far, including retries. */
  readonly requests: Request[] = [];
  readonly monitors: ScriptedMonitor[] = [];
  replyTo: Script['replyTo'] = () => 'healthy';
  roundTripMs: Script['roundTripMs'] = (place, other) => (place === other ? 1 : 100);
  /** A cachegroup is with the group whose name it begins with. */
  placeOf: Script['placeOf'] = (cachegroup) => cachegroup.slice(0, 1);
  canConnect = (_from: ScriptedMonitor, _to: ScriptedMonitor): boolean => true;
  #options: FleetOptions;
  readonly #actions = new Map<number, (() => void)[]>();
  /** The cursor of the last report that one monitor has from another, and whether an early request is due. */
  readonly #links = new Map<string, { cursor: number; isDue: boolean; earlyMs: number }>();

  /** Starts all monitors. They have no results yet. */
  constructor(options: FleetOptions = {}) {
    this.#options = options;
    for (const { members } of this.#document.groups) for (const { name } of members) this.start(name);
  }

  /** Returns a fleet whose monitors know each other and all paths. */
  static settled(options?: FleetOptions): ScriptedFleet {
    return new ScriptedFleet(options).pass(15_000);
  }

  monitor(name: string): ScriptedMonitor {
    return this.monitors.find((one) => one.name === name) ?? assert.fail(`${name} is not running`);
  }

  after(ms: number, action: () => void): void {
    this.#actions.getOrInsertComputed(this.nowMs + Math.max(1, Math.round(ms)), () => []).push(action);
  }

  pass(ms: number): this {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      for (const action of this.#actions.get(++this.nowMs) ?? []) action();
      this.#actions.delete(this.nowMs);
    }
    return this;
  }

  /** Lets time pass until something is so. Returns how long that took, or infinity if it took longer than the limit. */
  until(isDone: () => boolean, limitMs = 60_000): number {
    const startMs = this.nowMs;
    while (!isDone()) if (this.pass(10).nowMs - startMs > limitMs) return Number.POSITIVE_INFINITY;
    return this.nowMs - startMs;
  }

  /** Gives these monitors a new plan. The others keep theirs. */
  replan(changes: FleetOptions, monitors = this.monitors, newNames?: Map<CacheName, CacheName>): void {
    this.#options = { ...this.#options, ...changes };
    for (const monitor of monitors) monitor.apply(this.#planOf(monitor), newNames);
  }

  kill(name: string): void {
    const monitor = this.monitor(name);
    Object.assign(monitor.does, { tick: false, poll: false, ask: false, answer: false });
    this.monitors.splice(this.monitors.indexOf(monitor), 1);
  }

  /** Starts a monitor that knows nothing yet. */
  start(name: string): ScriptedMonitor {
    const others = (): ScriptedMonitor[] => this.monitors.filter((one) => one !== monitor);
    const monitor: ScriptedMonitor = new ScriptedMonitor(
      monitorName(name),
      groupName(name.slice(0, 1)),
      this,
      {
        notifyPeers: () => {
          for (const other of others()) this.#askEarly(other, monitor);
        },
        pollEarly: (groups?: ReadonlySet<GroupName>) => {
          for (const other of others()) if (groups?.has(other.group) ?? true) this.#askEarly(monitor, other);
        },
      },
    );
    const { does, states, verdicts } = monitor;
    const offsetMs = 7 * this.monitors.push(monitor);
    monitor.apply(this.#planOf(monitor));
    this.#every(
      TICK_MS,
      offsetMs,
      () => does.tick && verdicts.run({ kind: 'tick', newsDelayMs: monitor.newsDelayMs }),
    );
    this.#every(INTERVAL_MS, offsetMs, () => {
      for (const other of does.ask ? others() : []) this.fetchReport(monitor, other);
      const own = states.tracked.polledLocally;
      for (const [index, { monitored }] of own.entries())
        this.after((index * INTERVAL_MS) / own.length, () => does.poll && monitor.poll(monitored.name));
    });
    return monitor;
  }

  /** Lets one monitor ask another for a report. It arrives after their round trip, if they can connect. */
  fetchReport(from: ScriptedMonitor, to: ScriptedMonitor, isWhole = true): void {
    const link = this.#linkOf(from, to);
    const [sentMs, hopMs] = [this.nowMs, this.roundTripMs(from.group, to.group) / 2];
    const relay = from.verdicts.known.roster.unreached(sentMs);
    const request = from.reports.request(to.group, {
      isWhole,
      wantsPaths: isWhole,
      cursor: link.cursor,
      relay,
    });
    if (!to.does.answer || !this.canConnect(from, to)) return;
    this.after(hopMs, () => {
      const report = to.reports.answer(request, 'site port') ?? assert.fail();
      this.after(hopMs, () => {
        link.cursor = report.cursor;
        from.reports.receive(to.group, report, sentMs, this.nowMs);
      });
    });
  }

  #askEarly(from: ScriptedMonitor, to: ScriptedMonitor): void {
    const link = this.#linkOf(from, to);
    if (link.isDue) return;
    link.isDue = true;
    this.after(link.earlyMs + EARLY_SPACING_MS - this.nowMs, () => {
      Object.assign(link, { isDue: false, earlyMs: this.nowMs });
      if (from.does.ask) this.fetchReport(from, to, false);
    });
  }

  #linkOf(from: ScriptedMonitor, to: ScriptedMonitor) {
    return this.#links.getOrInsertComputed(`${from.name} ${to.name}`, () => ({
      cursor: 0,
      isDue: false,
      earlyMs: 0,
    }));
  }

  #every(ms: number, firstMs: number, action: () => void): void {
    this.after(firstMs, () => {
      this.#every(ms, ms, action);
      action();
    });
  }

  get #document(): AssignmentDocument {
    const groups = Object.entries(this.#options.groups ?? GROUPS).map(([name, { members, cachegroups }]) => ({
      name: groupName(name),
      cachegroups: Object.keys(cachegroups).map(cachegroupName),
      members: Array.from({ length: members }, (_, index) => ({
        name: monitorName(`${name}-${index}`),
        host: '127.0.0.1',
        port: 1,
      })),
    }));
    const head = { version: 1, revision: 1, cdn: cdnName('test-cdn'), group: groupName('a') } as const;
    return { ...head, redundancy: 'All', groups, handovers: [], failovers: [] };
  }

  #planOf({ name: self, group }: ScriptedMonitor) {
    const options = this.#options;
    const { groups = GROUPS, families = ['ipv4'], servers = {} } = options;
    const interfaces = [
      networkInterface(families.map((one) => (one === 'ipv4' ? '192.0.2.1/24' : '2001:db8::1/64'))),
    ];
    const caches = Object.values(groups).flatMap(({ cachegroups }) =>
      Object.entries(cachegroups).flatMap(([cachegroup, length]) =>
        Array.from({ length }, (_, index) => `${cachegroup}-${index}`).map((name) =>
          cacheServer(name, { cachegroup: cachegroupName(cachegroup), interfaces, ...servers[name] }),
        ),
      ),
    );
    const profiles = [
      profile({ thresholds: [{ stat: 'loadavg', comparator: '<', value: 25 }], ...options.profile }),
    ];
    const parameters = { 'health.polling.interval': INTERVAL_MS, 'peers.polling.interval': INTERVAL_MS };
    const own = options.monitors?.[self];
    const current = { document: { ...this.#document, group }, source: 'file' } as const;
    return planMonitoring({
      self,
      snapshot: snapshotOf({ caches, profiles, parameters }),
      crConfigServices: null,
      hostFamilies: own?.hostFamilies ?? new Set(['ipv4', 'ipv6']),
      settings: settings({}, { statPolling: false, ...options.settings, ...own?.settings }).monitor,
      assignment: { isConfigured: true, current, waitingReason: null },
    });
  }
}
