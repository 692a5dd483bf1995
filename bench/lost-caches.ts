import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CachegroupName, type CacheName, groupName } from '../common/ids.ts';
import { Fleet } from '../e2e/distributed/testing/fleet.ts';
import { SiteNetwork } from '../e2e/distributed/testing/site-network.ts';
import type { Behaviour } from '../sim/simulated-cache.ts';
import { SimulatedCdn } from '../sim/simulated-cdn.ts';
import { StatesWatch } from './states-watch.ts';

/** Each group of two monitors polls one cachegroup of this many caches. */
const CACHES = 500;
const GROUPS = ['emea', 'amer'];
const DEAD_CACHES = 20;
const FAILOVER_MS = 10_000;
const SETTLED_MS = 10_000;
const EXTRA_POLLS = 'tm_polls_for_other_groups_total';
const MISSED_POLLS = 'tm_polls_missed_total';

/** Detection times: the ms until all monitors report a failure. */
export interface LostCaches {
  /** One time for each single cache that stops answering. */
  readonly deadCaches: readonly number[];
  /** One result for each time that a whole cachegroup dies. */
  readonly deadCachegroups: readonly DeadCachegroup[];
  readonly cutPath: {
    /** Caches that any monitor has reported as unavailable. */
    readonly unavailable: number;
    readonly extraPolls: number;
    /** Polls of its own caches that the other group has missed. */
    readonly missedPolls: number;
    /** The time from the end of the cut until all statuses are back to normal. */
    readonly recoveryMs: number;
  };
  /** The time for a cache that dies together with all monitors of its group. */
  readonly deadGroup: number;
}

export interface DeadCachegroup {
  /** The time until its last cache is reported down. */
  readonly ms: number;
  readonly extraPolls: number;
}

/**
 * Makes caches, a network path and monitors fail, and measures the detection times.
 * @param opinionMs `second_opinion_ms` of all monitors
 * @param cutMs how long the path stays cut
 */
export async function measureLostCaches(opinionMs: number, cutMs: number): Promise<LostCaches> {
  const endings: (() => unknown)[] = [];
  const t = { after: (end: () => unknown) => endings.unshift(end) } as unknown as TestContext;
  try {
    const site = await Sites.start(t, opinionMs);
    return {
      deadCaches: await site.killCaches(),
      deadCachegroups: [
        await site.killCachegroup(),
        await site.killCachegroup(),
        await site.killCachegroup(),
      ],
      cutPath: await site.cutPath(cutMs),
      deadGroup: await site.killMonitors(),
    };
  } finally {
    for (const end of endings) await end();
  }
}

/** Two groups of monitors. emea has its own network path to the caches. */
class Sites {
  readonly #cdn: SimulatedCdn;
  readonly #network: SiteNetwork;
  readonly #fleet: Fleet;
  readonly #watch: StatesWatch;
  readonly #cachegroup: CachegroupName;
  /** The caches that emea polls. */
  readonly #names: readonly CacheName[];

  private constructor(t: TestContext, cdn: SimulatedCdn, network: SiteNetwork, fleet: Fleet) {
    this.#cdn = cdn;
    this.#network = network;
    this.#fleet = fleet;
    this.#watch = new StatesWatch(fleet.monitors);
    t.after(() => this.#watch.stop());
    const [first] = cdn.world.cachegroups;
    if (first === undefined) throw new Error('the CDN has no cachegroups');
    this.#cachegroup = first.cachegroup;
    const own = cdn.world.caches.filter(({ cachegroup }) => cachegroup === first.cachegroup);
    this.#names = own.map(({ name }) => name);
  }

  static async start(t: TestContext, opinionMs: number): Promise<Sites> {
    const intervals = { health: 2000, peers: 3000 };
    const world = { edges: GROUPS.length * CACHES, cachegroups: GROUPS.length, intervals };
    const cdn = await SimulatedCdn.start({ world });
    t.after(() => cdn.close());
    const network = await SiteNetwork.start(t, cdn);
    const options = {
      groups: GROUPS,
      membersEach: 2,
      redundancy: 'All',
      trafficOps: new Map([['emea', network.trafficOps]]),
      monitorCfg: { second_opinion_ms: opinionMs, http_timeout_ms: 2000, group_failover_ms: FAILOVER_MS },
    } as const;
    const owners = cdn.world.cachegroups.map(
      ({ cachegroup }, index) => [groupName(GROUPS[index] ?? ''), [cachegroup]] as const,
    );
    const fleet = await Fleet.start(t, cdn, options, new Map(owners));
    await fleet.untilOpen();
    const sites = new Sites(t, cdn, network, fleet);
    await sites.#untilAll(true);
    return sites;
  }

  async killCaches(): Promise<readonly number[]> {
    const times = await Promise.all(
      this.#names.slice(0, DEAD_CACHES).map(async (name, index) => {
        // Spread the failures over the polling interval.
        await sleep(index * 537);
        const startMs = performance.now();
        await this.#turn([name], 'hang');
        await this.#watch.until((states) => states[name]?.isAvailable === false);
        return performance.now() - startMs;
      }),
    );
    await this.#turn(this.#names, 'healthy');
    await this.#untilAll(true);
    return times;
  }

  async killCachegroup(): Promise<DeadCachegroup> {
    // Wait first: if the other group reached these caches recently, it is asked about each one.
    await sleep(SETTLED_MS);
    const pollsBefore = await this.#watch.sum(EXTRA_POLLS, GROUPS);
    const startMs = performance.now();
    await this.#turn(this.#names, 'hang');
    await this.#untilAll(false);
    const ms = performance.now() - startMs;
    const extraPolls = (await this.#watch.sum(EXTRA_POLLS, GROUPS)) - pollsBefore;
    await this.#turn(this.#names, 'healthy');
    await this.#untilAll(true);
    return { ms, extraPolls };
  }

  async cutPath(cutMs: number): Promise<LostCaches['cutPath']> {
    const pollsBefore = await this.#watch.sum(EXTRA_POLLS, GROUPS);
    const missedBefore = await this.#watch.sum(MISSED_POLLS, ['amer']);
    this.#watch.unavailable.clear();
    this.#network.set(this.#cachegroup, 'silence');
    await sleep(cutMs);
    const unavailable = this.#watch.unavailable.size;
    const extraPolls = (await this.#watch.sum(EXTRA_POLLS, GROUPS)) - pollsBefore;
    const missedPolls = (await this.#watch.sum(MISSED_POLLS, ['amer'])) - missedBefore;
    this.#network.set(this.#cachegroup, null);
    const startMs = performance.now();
    await this.#watch.until((states) =>
      this.#names.every((name) => states[name]?.status === 'REPORTED - available'),
    );
    return { unavailable, extraPolls, missedPolls, recoveryMs: performance.now() - startMs };
  }

  async killMonitors(): Promise<number> {
    const [victim] = this.#names;
    if (victim === undefined) throw new Error('the cachegroup has no caches');
    const startMs = performance.now();
    await this.#turn([victim], 'hang');
    for (const monitor of this.#fleet.monitors) if (monitor.group === 'emea') await this.#fleet.kill(monitor);
    await this.#watch.until((states) => states[victim]?.isAvailable === false);
    return performance.now() - startMs;
  }

  async #turn(names: readonly CacheName[], kind: 'hang' | 'healthy'): Promise<void> {
    const behaviour: Behaviour = { kind };
    await Promise.all(names.map((name) => this.#cdn.farm.update(name, { behaviour })));
  }

  #untilAll(isAvailable: boolean): Promise<void> {
    return this.#watch.until((states) =>
      this.#names.every((name) => states[name]?.isAvailable === isAvailable),
    );
  }
}
