import { sleep } from '../../common/testing/waiting.ts';
import { at, caches, cachesOf, monitors, otherBuilding, outside, sites } from './layout.ts';
import { block, unblock } from './network.ts';
import type { Stage } from './stage.ts';

/** The time in which every monitor must report a dead cache. */
export const DETECTION_LIMIT_MS = 9000;

export interface Scenario {
  /** The first column of the table. */
  readonly situation: string;
  /** Whether caches accept only the monitors of their own region, from the start. */
  readonly hasFirewalls?: boolean;
  /** Whether problems of the monitors' start count. Otherwise they would show in every row. */
  readonly includesStart?: boolean;
  /** Replaces `DETECTION_LIMIT_MS`. */
  readonly limitMs?: number;
  /** Injects the fault. The monitors are watched before, during and after it. */
  readonly inject: (stage: Stage) => Promise<void>;
}

/** Each scenario gets its own network, caches and monitors. */
export const scenarios: Readonly<Record<string, Scenario>> = {
  start: {
    situation: 'all monitors start together',
    includesStart: true,
    inject: () => sleep(0),
  },
  steady: {
    situation: 'no fault',
    inject: () => sleep(20_000),
  },
  'dead-cache': {
    situation: 'one cache dies in each site',
    async inject(stage) {
      // The pauses spread the deaths over a polling interval.
      for (const site of sites) {
        await stage.powerOff(at(site, caches).slice(0, 1));
        await sleep(1000);
      }
    },
  },
  'dead-cachegroup': {
    situation: 'a cachegroup dies',
    inject: (stage) => stage.powerOff(otherBuilding),
  },
  'cut-path': {
    situation: 'a group loses its path to one of its cachegroups',
    inject: () => block(at('a', monitors), otherBuilding),
  },
  'no-egress': {
    situation: 'a site cannot connect out for 30 s, and returns',
    async inject(stage) {
      stage.allowRefusals(at('a', monitors));
      await block(at('a', monitors), [...outside('a'), ...otherBuilding]);
      await sleep(30_000);
      await unblock();
      await sleep(15_000);
      stage.allowRefusals([]);
    },
  },
  'two-sites-apart': {
    situation: 'two sites see only the third, then a cache dies',
    async inject(stage) {
      await block(at('a'), at('b'));
      await block(at('b'), at('a'));
      await sleep(5000);
      await stage.powerOff(cachesOf('new-york').slice(0, 1));
    },
  },
  'dead-site': {
    situation: 'a site dies with its monitors',
    limitMs: 15_000,
    inject: (stage) => stage.powerOff(at('c')),
  },
  'dead-monitors': {
    situation: "two sites' monitors die, and the third polls all caches",
    inject: async (stage) => stage.kill(outside('c', monitors)),
  },
  'firewalls-dead-caches': {
    situation: "regional firewalls; a region's caches die",
    hasFirewalls: true,
    inject: (stage) => stage.powerOff(at('a', caches)),
  },
  'firewalls-dead-monitors': {
    situation: "regional firewalls; a region's monitors die",
    hasFirewalls: true,
    inject: async (stage) => stage.kill(at('a', monitors)),
  },
};
