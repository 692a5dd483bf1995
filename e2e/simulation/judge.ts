/**
 * Checks what a router gets against the truth. It knows the network, the caches and the responses to the router, and
 * neither looks into a monitor nor shares code with one.
 */
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { type Exception, mustKeep, REFUSALS, SETTLING_MS, type Situation } from './exceptions.ts';
import { DefaultMinimum, EXCEPTIONS, isInShortGap } from './protections.ts';
import { ask, type CrStates } from './router.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { Truth } from './truth.ts';
import { setsProtection } from './world.ts';

export type Fail = (monitor: string, cache: string, text: string) => void;

/** With usual settings, a dead cache is out after these times: if its owner's monitors run, and whatever they do. */
const WITH_OWNER_MS = 9000;
const WITHOUT_OWNER_MS = 15_000;

/** The default of `second_opinion_ms`. */
const SECOND_OPINION_MS = 1000;

/** A monitor that hears all others and reaches all caches serves within this time. */
const START_MS = 20_000;

const LOOK_MS = 1000;

/** A changed verdict is in CrStates after this time. */
const FLUSH_MS = 15;

/** What one monitor has to tell the router about one cache over one IP family. */
interface Expectation {
  readonly situation: Situation;
  readonly isUsed: boolean;
  /** The cache's status and health. */
  readonly state: string;
  /** The check that it belongs to. */
  readonly check: 'healthy' | 'down' | 'kept' | 'status' | 'minimum' | 'gap';
  readonly exception: Exception | undefined;
  /** The last times at which an exception applied, and at which the owner had a fault. */
  readonly excusedMs: number;
  readonly ownerlessMs: number;
  /** The process that has got it right after the deadline. It must then stay right, whatever else happens. */
  rightOn: SimulatedMonitor | null;
}

export const SITUATIONS = 'situations after their deadline';

export class Judge {
  readonly truth: Truth;
  /** The number of checks of each kind, and how often each exception has applied and has been needed. */
  readonly counts = new Map<string, number>();
  readonly #cdn: SimulatedCdn;
  readonly #fail: Fail;
  readonly #minimum: DefaultMinimum;
  /** Keyed by `monitor cache family`. */
  readonly #expected = new Map<string, Expectation>();
  /** The extra requests that are planned, as `monitor time`. */
  readonly #planned = new Set<string>();
  /** The router's states, and the last time at which it got any. */
  #states: CrStates['caches'] = {};
  #servedMs = 0;
  #refusedMs = 0;

  /** It watches from now on, whenever the CDN runs. Call `changed` after each fault. */
  constructor(cdn: SimulatedCdn, fail: Fail) {
    this.truth = new Truth(cdn);
    this.#minimum = new DefaultMinimum(this.truth);
    this.#cdn = cdn;
    this.#fail = fail;
    const { onVerdict } = cdn;
    // This only says when to ask, so that a state that is wrong for a moment cannot slip through.
    cdn.onVerdict = (monitor, ...change) => {
      onVerdict?.(monitor, ...change);
      this.#askAfter(FLUSH_MS, monitor);
    };
    this.#look();
  }

  changed(): void {
    const { truth } = this;
    truth.update();
    const previous = new Map(this.#expected);
    for (const monitor of this.#cdn.monitors) {
      const [heard, minimum] = [truth.heardBy(monitor), this.#minimum.on(monitor)];
      for (const cache of this.#cdn.caches)
        for (const family of this.#cdn.rules.families)
          this.#expect({ truth, monitor, heard, cache, family, minimum }, previous);
    }
  }

  /** True while some deadline since the last change has not passed. */
  get isWaiting(): boolean {
    return [...this.#expected.values()].some((one) => this.truth.calmMs < this.#deadlineMs(one));
  }

  /** Returns the exception that applies to what a monitor says of a cache, if any. */
  exceptionFor(monitor: SimulatedMonitor, cache: SimulatedCache, family: Family): Exception | undefined {
    return this.#expected.get(keyOf({ monitor, cache, family }))?.exception;
  }

  /** Returns true if the default minimum may be in force on a monitor. */
  mayKeep(monitor: SimulatedMonitor): boolean {
    return this.#minimum.on(monitor) !== 'off';
  }

  /** Returns true if the router may use a bad cache now, or else avoid a good one. */
  excuses(cache: SimulatedCache, isGood: boolean): boolean {
    const harms = ['any', isGood ? 'avoids a good cache' : 'uses a bad cache', 'stale'];
    const isExcused = (monitor: SimulatedMonitor): boolean => {
      const { situation, rightOn } = this.#expected.get(keyOf({ monitor, cache, family: 'ipv4' })) ?? {};
      const covers = ({ harm, applies }: Exception): boolean =>
        situation !== undefined &&
        harms.includes(harm) &&
        (harm !== 'stale' || !isGood || !rightOn) &&
        applies(situation);
      const isKept = !isGood && situation?.minimum === 'certain' && this.truth.isServing(cache, 'ipv4');
      return !this.#isJudged(monitor) || isKept || EXCEPTIONS.some(covers);
    };
    return this.#cdn.clock.nowMs - this.#refusedMs <= LOOK_MS || this.truth.running.some(isExcused);
  }

  #look(): void {
    const { clock } = this.#cdn;
    this.changed();
    if (clock.nowMs - this.#servedMs > 2 * LOOK_MS) this.#judgeRefusals();
    for (const monitor of this.truth.running) this.#ask(monitor);
    clock.after(LOOK_MS, () => this.#look());
  }

  #askAfter(ms: number, monitor: SimulatedMonitor): void {
    const { clock } = this.#cdn;
    const key = `${monitor.name} ${clock.nowMs + ms}`;
    if (this.#planned.has(key)) return;
    this.#planned.add(key);
    clock.after(ms, () => this.#planned.delete(key) && this.#ask(monitor));
  }

  #ask(monitor: SimulatedMonitor): void {
    const [cdn, { truth }] = [this.#cdn, this];
    if (!cdn.reachesRouter(monitor) || !truth.running.includes(monitor)) return;
    ask(cdn, monitor, '/publish/CrStates', ({ status, body }) => {
      if (monitor.mode === 'go') truth.answeringGo[status === 200 ? 'add' : 'delete'](monitor);
      if (status !== 200) return this.#judgeRefusal(monitor, body);
      this.#states = (JSON.parse(body) as CrStates).caches;
      this.#servedMs = cdn.clock.nowMs;
      if (this.#minimum.record(monitor, this.#states)) this.changed();
      if (monitor.mode !== 'go' && this.#isJudged(monitor)) this.#judge(monitor, 'from');
    });
  }

  #expect(situation: Situation, previous: ReadonlyMap<string, Expectation>): void {
    const { truth, monitor, cache, family } = situation;
    const { nowMs } = this.#cdn.clock;
    const key = keyOf(situation);
    const before = previous.get(key);
    const wasUsed = before?.isUsed === true && before.rightOn === monitor;
    if (wasUsed && ['healthy', 'gap'].includes(before.check) && isInShortGap(truth, cache, family))
      return void this.#expected.set(key, { ...before, check: 'gap' });
    const [status, health] = [truth.statusOf(cache), truth.healthOf(cache, family)];
    const isReached = truth.running.some(
      (one) =>
        truth.reaches(one, cache, family) && (this.#cdn.reachesRouter(one) || situation.heard.includes(one)),
    );
    const isKept = !isReached && health === 'healthy' && wasUsed && mustKeep(situation);
    const isNeeded =
      situation.minimum === 'certain' && health !== 'healthy' && isReached && truth.isServing(cache, family);
    const isGood = isNeeded || (health === 'healthy' && (isReached || isKept));
    const isUsed = status === 'REPORTED' ? isGood : status === 'ONLINE';
    const state = `${status} ${health}${isNeeded ? truth.changedMs : ''}`;
    // When a partition ends, the other side brings the state that was right there.
    const disagreed = (other: SimulatedMonitor): boolean =>
      !before?.situation.heard.includes(other) &&
      previous.get(keyOf({ ...situation, monitor: other }))?.isUsed !== isUsed;
    const isSame = before?.isUsed === isUsed && before.state === state && !situation.heard.some(disagreed);
    const rightOn = isSame ? before.rightOn : null;
    const harms = [
      'any',
      isUsed ? 'avoids a good cache' : 'uses a bad cache',
      rightOn === monitor ? '' : 'stale',
    ];
    const exception = EXCEPTIONS.find((one) => harms.includes(one.harm) && one.applies(situation));
    const isOpen = exception !== undefined || (status === 'REPORTED' && health === 'flaky');
    this.#expected.set(key, {
      ...{ situation, isUsed, state, exception },
      check:
        status !== 'REPORTED'
          ? 'status'
          : isNeeded
            ? 'minimum'
            : isKept
              ? 'kept'
              : isUsed
                ? 'healthy'
                : 'down',
      excusedMs: isOpen ? nowMs : (before?.excusedMs ?? 0),
      ownerlessMs: truth.hasOwner(cache, monitor) ? (before?.ownerlessMs ?? 0) : nowMs,
      rightOn: isOpen ? null : rightOn,
    });
  }

  /** Compares the router's states with what it has to get from a monitor. */
  #judge(monitor: SimulatedMonitor, how: 'from' | 'refused by'): void {
    const { caches, rules, clock } = this.#cdn;
    for (const cache of caches) {
      for (const family of rules.families) {
        const expected = this.#expected.get(keyOf({ monitor, cache, family }));
        if (expected === undefined) continue;
        const { exception, rightOn, excusedMs, check } = expected;
        const served = this.#states[cache.name];
        const isRight = (served?.isAvailable === true && served[`${family}Available`]) === expected.isUsed;
        const deadlineMs = this.#deadlineMs(expected);
        const leftMs = rightOn === null ? deadlineMs - this.truth.calmMs : 0;
        if (leftMs > 0 && leftMs < LOOK_MS && !isRight) this.#askAfter(leftMs, monitor);
        if (leftMs > 0) continue;
        this.#count(SITUATIONS);
        if (exception !== undefined) this.#excuse(exception, isRight);
        if (rightOn === null && clock.nowMs - excusedMs < deadlineMs) continue;
        this.#count(check);
        expected.rightOn = isRight ? monitor : null;
        if (isRight) continue;
        const when =
          rightOn === null ? `${Math.round(this.truth.calmMs) / 1000} s after the last change` : 'again';
        const what = `${expected.isUsed ? 'avoids' : 'uses'} ${cache.name} over ${family} ${when}`;
        this.#fail(
          monitor.name,
          cache.name,
          `${how} ${monitor.name}, the router ${what}: "${served?.status}"`,
        );
      }
    }
  }

  /** Returns the time after the last change from which a state must be right. */
  #deadlineMs({ situation, check, ownerlessMs }: Expectation): number {
    const { truth, cache, family } = situation;
    const { rules, clock, monitors, packetLoss, uplinkLoss } = this.#cdn;
    const snapshotMs = Math.max(0, truth.snapshotMs + rules.snapshotIntervalMs - truth.changedMs);
    // Each request that a site's balancer gives to a dead monitor delays the news.
    const isLate = rules.groupsPerSite > 0 && truth.running.length < monitors.length;
    const isUsual =
      check !== 'minimum' &&
      !setsProtection(rules.protection) &&
      (truth.isLegacyFleet || Object.keys(rules.modes).length === 0) &&
      Object.keys(rules.pollingProtocols).length === 0 &&
      packetLoss + uplinkLoss.size === 0 &&
      !truth.hasStalled(SETTLING_MS) &&
      !cache.wasStrained;
    if (!isUsual || isLate) return SETTLING_MS + snapshotMs;
    if (check === 'status') return WITH_OWNER_MS + snapshotMs;
    if (clock.nowMs - ownerlessMs < SETTLING_MS) return WITHOUT_OWNER_MS + snapshotMs;
    const isSingle = truth
      .answering([situation.monitor], family)
      .some((one) => one.cachegroup === cache.cachegroup);
    const places = monitors.map(({ place }) => place);
    // The delays of two busy hosts are a part of each round trip between them.
    const farthestMs =
      Math.max(...places.flatMap((a) => places.map((b) => this.#cdn.roundTripMs(a, b)))) +
      2 * Math.max(0, ...Object.values(rules.delaysMs));
    // A poll, its timeout, and the wait for second opinions. Connections and news cost round trips.
    const neededMs =
      rules.families.length * rules.intervalMs + rules.timeoutMs + SECOND_OPINION_MS + 10 * farthestMs;
    return Math.min(WITH_OWNER_MS, isSingle ? neededMs : WITH_OWNER_MS) + snapshotMs;
  }

  /** A 503 costs nothing while another monitor answers, but a monitor that sees everything has no reason for one. */
  #judgeRefusal(monitor: SimulatedMonitor, reason: string): void {
    const { truth } = this;
    const isDue = truth.calmMs >= (this.#cdn.rules.hasStatPolls ? SETTLING_MS : START_MS);
    const hearsAll = monitor.mode !== 'go' && truth.heardBy(monitor).length === truth.running.length;
    const reachesMost = 2 * truth.answering([monitor]).length > this.#cdn.caches.length;
    if (isDue && hearsAll && reachesMost && this.#cdn.uplinkLoss.size === 0 && this.#seesAll(monitor))
      this.#fail(monitor.name, '', `${monitor.name} reaches most caches, but refuses the router: ${reason}`);
  }

  /** No monitor answers with 200, so the router keeps its states. */
  #judgeRefusals(): void {
    const { truth } = this;
    const { caches, clock, reachesRouter } = this.#cdn;
    const asked = truth.running.filter(reachesRouter);
    const excuses = asked.map((monitor) => {
      const situation = { truth, monitor, heard: truth.heardBy(monitor), cache: caches[0] as SimulatedCache };
      return REFUSALS.find(({ applies }) => applies({ ...situation, family: 'ipv4' }));
    });
    const unexcused = asked.find((_, index) => excuses[index] === undefined);
    if (unexcused === undefined) this.#refusedMs = clock.nowMs;
    if (truth.calmMs < SETTLING_MS || this.#cdn.uplinkLoss.size > 0) return;
    if (unexcused !== undefined && clock.nowMs - this.#refusedMs >= SETTLING_MS)
      this.#judge(unexcused, 'refused by');
    for (const [index, excuse] of unexcused === undefined ? excuses.entries() : []) {
      for (const cache of caches) {
        const expected = this.#expected.get(
          keyOf({ monitor: asked[index] as SimulatedMonitor, cache, family: 'ipv4' }),
        );
        this.#count(SITUATIONS);
        this.#excuse(
          excuse as Exception,
          (this.#states[cache.name]?.isAvailable ?? false) === expected?.isUsed,
        );
      }
    }
  }

  /** An older monitor keeps its own rules, so it is right only while it sees all caches and, for Go, all monitors. */
  #isJudged(monitor: SimulatedMonitor): boolean {
    if (monitor.mode !== 'go') return !this.truth.isOlder(monitor) || this.#seesAll(monitor);
    return this.#cdn.caches.every((cache) => this.truth.hasOwner(cache, monitor));
  }

  #seesAll(monitor: SimulatedMonitor): boolean {
    return this.#cdn.caches.every((cache) => this.truth.reaches(monitor, cache));
  }

  #excuse({ name }: Exception, isRight: boolean): void {
    this.#count(name);
    if (!isRight) this.#count(`${name} (needed)`);
  }

  #count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}

const keyOf = ({ monitor, cache, family }: Pick<Situation, 'monitor' | 'cache' | 'family'>): string =>
  `${monitor.name} ${cache.name} ${family}`;
