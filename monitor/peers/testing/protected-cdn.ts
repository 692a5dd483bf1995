/** Monitors in legacy mode and their caches, on an injected clock, for the tests of docs/internals/protections.md. */

import { cachegroupName, cacheName, type MonitorName, monitorName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { HealthProtocol } from '../../config/settings.ts';
import type { AvailabilityEvent } from '../../health/events.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import { NO_PROTECTION, type Protection } from '../../health/protection.ts';
import { statusText, UNMEASURED } from '../../health/status-text.ts';
import {
  configOf,
  failedPoll,
  goodPoll,
  monitoredCache,
  sampleOf,
  serverOf,
} from '../../health/testing/builders.ts';
import { DOWN } from '../../health/verdict.ts';
import { CrStatesWriter } from '../../serve/cr-states.ts';
import { asRaw } from '../../serve/cr-states-views.ts';
import { type DeciderKind, TestStates } from '../../testing/test-states.ts';
import type { CombinedStates } from '../combined-states.ts';
import { ErrorOutliers } from '../error-outliers.ts';
import { type PeerAnswer, readPeerAnswer } from '../peer-answer.ts';
import type { Traffic } from '../room.ts';

export type Answer = 'good' | 'overloaded' | 'dead' | 'unmeasured' | 'not-available';

export const LOAD_LIMIT = { stat: 'loadavg', comparator: '<', value: 25 } as const;

export class TestCache {
  monitored: MonitoredCache;
  answer: Answer | ((monitor: string, family: Family) => Answer) = 'good';
  /** It gets its requests only while routers see it available. */
  requestsPerSecond = 1000;
  errorShare = 0;
  readonly #counts = { all: 0, errors: 0 };

  constructor(monitored: MonitoredCache) {
    this.monitored = monitored;
  }

  serve(): void {
    this.#counts.all += this.requestsPerSecond;
    this.#counts.errors += this.requestsPerSecond * this.errorShare;
  }

  poll(monitor: string, family: Family, endMs: number): ParsedPoll {
    const answer = typeof this.answer === 'string' ? this.answer : this.answer(monitor, family);
    const poll = { cache: this.monitored.name, family, endMs };
    if (answer === 'dead') return failedPoll(poll);
    if (answer === 'unmeasured')
      return {
        ...failedPoll(poll),
        outcome: { kind: 'error', reason: `${UNMEASURED}bad HTTP status: 503`, isServing: true },
      };
    const stats = {
      'proxy.process.http.completed_requests': String(Math.round(this.#counts.all)),
      'proxy.process.http.5xx_responses': String(Math.round(this.#counts.errors)),
    };
    const loadAverages = [answer === 'overloaded' ? 30 : 1, 1, 1] as const;
    return goodPoll(poll, sampleOf({ loadAverages, notAvailable: answer === 'not-available', stats }));
  }
}

export class TestMonitor {
  readonly name: MonitorName;
  readonly events: string[] = [];
  /** The caches whose changes the history has got. */
  readonly changed: string[] = [];
  readonly peers: TestStates['peers'];
  readonly states: TestStates;
  readonly combined: CombinedStates;
  readonly outliers: ErrorOutliers;
  /** While it is false, the polls of its peers have no result yet. */
  hearsPeers = true;
  /** The traffic of each cache, as this monitor knows it. */
  trafficOf = (_cache: string): Traffic => ({ kbps: null, fullKbps: null });

  constructor(name: string, kind?: DeciderKind) {
    this.name = monitorName(name);
    const onEvent = ({ type, name, description }: AvailabilityEvent): void => {
      if (type !== 'PEER') this.events.push(`${name}: ${description}`);
    };
    this.states = new TestStates(kind, {
      onChange: ({ monitored }) => this.changed.push(monitored.name),
      endHold: (cache, timeMs) => this.states.tracked.endHold(cache, 'overload', timeMs),
      measure: (caches) => caches.map(({ monitored }) => this.trafficOf(monitored.name)),
      onEvent,
    });
    this.peers = this.states.peers;
    this.combined = this.states.combined;
    this.outliers = new ErrorOutliers(this.states.tracked);
  }

  /** Its answer to `?raw`, or null while it is starting. */
  raw(nowMs: number): PeerAnswer | null {
    if (!this.states.isLocalComplete) return null;
    const view = {
      sorted: this.states.sorted.map((view) => asRaw(view)),
      deliveryServices: this.combined.localServices,
    };
    return { ...readPeerAnswer(new CrStatesWriter(view, true).write()), stays: this.combined.stays(nowMs) };
  }

  hear(peer: string, answer: PeerAnswer | null, nowMs: number): void {
    const outcome =
      answer === null ? ({ kind: 'error', reason: '503' } as const) : ({ kind: 'answer', answer } as const);
    const polled = { peer: monitorName(peer), endMs: nowMs, monotonicMs: nowMs, outcome };
    this.states.hear(polled);
    this.combined.reviewMinimums(nowMs, answer?.stays);
    this.states.tracked.adoptHoldsOf(answer?.caches ?? []);
  }
}

export interface ProtectedCdnOptions extends Partial<Protection> {
  readonly kind?: DeciderKind;
  /** The number of caches in each cachegroup. Those of `a` are called `a0`, `a1` and so on. */
  readonly cachegroups?: Readonly<Record<string, number>>;
  readonly monitors?: number;
  readonly protocol?: HealthProtocol;
  readonly hasIpv6?: boolean;
}

/** Each monitor polls each cache and each peer once a second. */
export class ProtectedCdn {
  nowMs = Date.UTC(2026, 0, 1, 3);
  readonly caches: readonly TestCache[];
  readonly monitors: TestMonitor[];
  readonly #protocol: HealthProtocol;

  /** The monitors have their verdicts when it returns. */
  constructor(options: ProtectedCdnOptions) {
    const {
      kind,
      cachegroups = { a: 8 },
      monitors = 1,
      protocol = 'optimistic',
      hasIpv6 = false,
      ...values
    } = options;
    const protection =
      Object.keys(values).length === 0 ? {} : { protection: { ...NO_PROTECTION, ...values } };
    this.#protocol = protocol;
    this.caches = Object.entries(cachegroups).flatMap(([cachegroup, length]) =>
      Array.from({ length }, (_, index) => {
        const server = serverOf({ name: `${cachegroup}${index}`, cachegroup: cachegroupName(cachegroup) });
        const rules = { computedThresholds: [LOAD_LIMIT], hasIpv6, ...protection };
        return new TestCache(monitoredCache({ name: server.name, server, ...rules }));
      }),
    );
    this.monitors = Array.from({ length: monitors }, (_, index) => new TestMonitor(`tm-${index}`, kind));
    this.configure([], {}).run(4);
  }

  get first(): TestMonitor {
    return this.monitors[0] as TestMonitor;
  }

  /** Applies a snapshot in which these caches are changed. */
  configure(names: readonly string[], changes: Partial<MonitoredCache>): this {
    for (const cache of this.#named(names)) cache.monitored = { ...cache.monitored, ...changes };
    for (const monitor of this.monitors) this.#apply(monitor);
    return this;
  }

  set(
    names: readonly string[],
    changes: Partial<Pick<TestCache, 'answer' | 'errorShare' | 'requestsPerSecond'>>,
  ): this {
    for (const cache of this.#named(names)) Object.assign(cache, changes);
    return this;
  }

  restart(index: number): TestMonitor {
    const monitor = new TestMonitor(`tm-${index}`);
    this.monitors[index] = monitor;
    this.#apply(monitor);
    return monitor;
  }

  /** @param afterEach called after each second */
  run(seconds: number, afterEach: () => void = () => {}): this {
    for (let left = seconds; left > 0; left--) {
      this.nowMs += 1000;
      for (const cache of this.caches)
        if (this.first.combined.get(cache.monitored.name)?.isAvailable) cache.serve();
      for (const monitor of this.monitors) this.#poll(monitor);
      for (const monitor of this.monitors.filter(({ hearsPeers }) => hearsPeers)) {
        for (const peer of this.monitors)
          if (peer !== monitor) monitor.hear(peer.name, peer.raw(this.nowMs), this.nowMs);
        monitor.combined.reviewMinimums(this.nowMs);
        monitor.outliers.review(monitor.combined.sorted, this.nowMs, this.nowMs);
      }
      afterEach();
    }
    return this;
  }

  /** Runs until a cache has this availability, and returns the seconds that it took. */
  runUntil(name: string, isAvailable: boolean): number {
    for (let seconds = 0; seconds < 3600; seconds++) {
      if (this.down.includes(name) !== isAvailable) return seconds;
      this.run(1);
    }
    throw new Error(`${name} never becomes ${isAvailable ? 'available' : 'unavailable'}`);
  }

  /** The caches that routers see down. @throws if the monitors that serve disagree on any flag */
  get down(): readonly string[] {
    const serving = this.monitors.filter(({ states }) => states.isComplete);
    const views = serving.map((monitor) =>
      this.caches.map(({ monitored }) => this.flags(monitored.name, monitor)).join(),
    );
    if (new Set(views).size !== 1) throw new Error(`the monitors disagree: ${views.join(' | ')}`);
    const caches = serving[0]?.combined.sorted ?? [];
    return caches.filter(({ isAvailable }) => !isAvailable).map(({ monitored }) => monitored.name);
  }

  /** Returns the families over which a cache is served: `4`, `6`, `46` or an empty string. */
  flags(name: string, monitor = this.first): string {
    const { ipv4Available, ipv6Available } = monitor.combined.get(cacheName(name))?.served ?? DOWN;
    return `${ipv4Available ? 4 : ''}${ipv6Available ? 6 : ''}`;
  }

  status(name: string, monitor = this.first): string {
    return statusText(monitor.combined.get(cacheName(name))?.served);
  }

  #named(names: readonly string[]): readonly TestCache[] {
    return this.caches.filter(({ monitored }) => names.includes(monitored.name));
  }

  #apply({ name, states, peers }: TestMonitor): void {
    peers.apply(
      this.monitors.map((one) => one.name).filter((one) => one !== name),
      60_000,
    );
    states.apply(configOf(this.caches.map(({ monitored }) => monitored)), this.nowMs, this.#protocol);
  }

  #poll({ name, states }: TestMonitor): void {
    for (const cache of this.caches) {
      const family = cache.monitored.hasIpv6 && this.nowMs % 2000 === 0 ? 'ipv6' : 'ipv4';
      states.record(cache.poll(name, family, this.nowMs));
    }
  }
}

/** Returns the names of the first caches of a cachegroup. */
export const firstOf = (cachegroup: string, length: number): string[] =>
  Array.from({ length }, (_, index) => `${cachegroup}${index}`);
