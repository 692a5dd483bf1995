import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { type CachegroupName, type CacheName, groupName } from '../../../common/ids.ts';
import { SimulatedCdn, type SimulatedCdnOptions } from '../../../sim/simulated-cdn.ts';
import { Fleet, type FleetMonitor, type Owners } from '../../distributed/testing/fleet.ts';
import { SiteNetwork } from '../../distributed/testing/site-network.ts';
import { browserOf, openPage, screens } from '../browser.ts';

export type Group = 'emea' | 'amer';

export interface TwoGroupsOptions {
  /** Defaults to 1. */
  readonly membersEach?: number;
  /** Added to each monitor's config. `stat_polling` is off by default, as in the chart. */
  readonly monitorCfg?: Readonly<Record<string, unknown>>;
  /** Defaults to 12 edges in 4 cachegroups, with short intervals. */
  readonly cdn?: SimulatedCdnOptions;
  /** Gives emea its own path to the caches, which `network` can break. emea then gets no later snapshot. */
  readonly hasOwnNetwork?: boolean;
}

/** A simulated CDN whose cachegroups are split between emea (the first half) and amer. */
export interface TwoGroups {
  readonly cdn: SimulatedCdn;
  readonly fleet: Fleet;
  readonly owners: Owners;
  /** Null without `hasOwnNetwork`. */
  readonly network: SiteNetwork | null;
  monitorOf(group: Group, ordinal?: number): FleetMonitor;
  /** The address of a monitor's web UI, ending in a slash. */
  urlOf(group: Group, ordinal?: number): string;
  /** As assigned at the start. */
  cachegroupsOf(group: Group): readonly CachegroupName[];
  /** As assigned at the start. */
  cachesOf(group: Group): readonly CacheName[];
}

/** Starts the CDN and its monitors, and waits until all are ready. Everything ends with the test. */
export async function startTwoGroups(t: TestContext, options: TwoGroupsOptions = {}): Promise<TwoGroups> {
  const world = options.cdn?.world;
  const cdn = await SimulatedCdn.start({
    ...options.cdn,
    world: {
      edges: 12,
      cachegroups: 4,
      ...world,
      intervals: { health: 500, peers: 500, trafficOps: 500, ...world?.intervals },
      // Long enough that simulated caches never time out on a busy host.
      profile: { connectionTimeoutMs: 4000, ...world?.profile },
    },
  });
  t.after(() => cdn.close());
  const network = options.hasOwnNetwork ? await SiteNetwork.start(t, cdn) : null;
  const cachegroups = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup))];
  const half = Math.ceil(cachegroups.length / 2);
  const owners = new Map([
    [groupName('emea'), cachegroups.slice(0, half)],
    [groupName('amer'), cachegroups.slice(half)],
  ]);
  const fleet = await Fleet.start(
    t,
    cdn,
    {
      groups: ['emea', 'amer'],
      membersEach: options.membersEach ?? 1,
      redundancy: 'All',
      monitorCfg: { second_opinion_ms: 30_000, ...options.monitorCfg },
      trafficOps: new Map(network === null ? [] : [['emea', network.trafficOps]]),
    },
    owners,
  );
  await fleet.untilOpen();

  const monitorOf = (group: Group, ordinal = 0): FleetMonitor => {
    const monitor = fleet.monitors.find(({ name }) => name === `${group}-${ordinal}`);
    assert.ok(monitor !== undefined, `group ${group} has no member ${ordinal}`);
    return monitor;
  };
  const cachegroupsOf = (group: Group): readonly CachegroupName[] => owners.get(groupName(group)) ?? [];
  return {
    cdn,
    fleet,
    owners,
    network,
    monitorOf,
    urlOf: (group, ordinal) => `http://127.0.0.1:${monitorOf(group, ordinal).folder.port}/`,
    cachegroupsOf,
    cachesOf: (group) =>
      cdn.world.caches
        .filter(({ cachegroup }) => cachegroupsOf(group).includes(cachegroup))
        .map(({ name }) => name),
  };
}

export interface ScreenOptions {
  /** The selector to wait for before the check. Defaults to the first row of the table of caches. */
  readonly ready?: string;
  /** Console errors that the test causes on purpose, such as failed requests to a stopped monitor. */
  readonly expectedErrors?: RegExp;
}

/**
 * Runs `check` as a subtest on a desktop page, then on a phone page. It also fails on console errors (which
 * include CSP violations), requests to other origins, and sideways scrolling.
 */
export async function onBothScreens(
  t: TestContext,
  title: string,
  url: string,
  check: (page: Page, device: string) => Promise<void>,
  { ready, expectedErrors }: ScreenOptions = {},
): Promise<void> {
  const browser = await browserOf(t);
  for (const [device, screen] of screens) {
    await t.test(`${device}: ${title}`, async () => {
      const { page, errors, foreignRequests } = await openPage(browser, url, screen, ready);
      try {
        await check(page, device);
        const width = await page.evaluate(() => document.documentElement.scrollWidth);
        assert.ok(width <= screen.width, `the page scrolls sideways: it is ${width} px wide`);
        assert.deepEqual(
          errors.filter((error) => !expectedErrors?.test(error)),
          [],
        );
        assert.deepEqual(foreignRequests, []);
      } finally {
        await page.close();
      }
    });
  }
}
