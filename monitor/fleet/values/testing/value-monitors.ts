import type { AssignmentDocument } from '../../../../common/assignment/document.ts';
import { type CacheName, cdnName, groupName, monitorName } from '../../../../common/ids.ts';
import { type CacheState, isPolledLocally } from '../../../health/cache-state.ts';
import type { CacheView } from '../../../peers/cache-view.ts';
import { type Link, Links } from '../../links/links.ts';
import { readReportRequest } from '../../reports/report-format.ts';
import type { ObservedCache } from '../../verdicts/address.ts';
import { Layout } from '../../verdicts/layout.ts';
import { USUAL_PACE } from '../../verdicts/pace.ts';
import { type CacheValues, NO_VALUES } from '../cache-values.ts';
import { ValuesExchange } from '../values-exchange.ts';

const PEER_INTERVAL_MS = 1000;

interface Monitor {
  readonly exchange: ValuesExchange;
  readonly links: Links;
  readonly layout: Layout;
  readonly states: Map<CacheName, CacheState>;
}

/** Monitors whose reports have only values, on one simulated clock. Names are `GROUP-N`. */
export class ValueMonitors {
  nowMs = 0;
  /** Changes the JSON of the values that travel over a link `READER>SERVER`. Null makes the request fail. */
  readonly links = new Map<string, ((json: string) => string) | null>();
  /** The values that the second opinions of `MONITOR CACHE` measure. */
  readonly opinions = new Map<string, CacheValues>();
  /** The caches from which no monitor gets an answer. */
  readonly dead = new Set<CacheName>();
  readonly #monitors = new Map<string, Monitor>();

  constructor(names: readonly string[], cachesOf: (monitor: string) => readonly CacheName[]) {
    const groups = [...Map.groupBy(names, groupOf)].map(([group, members]) => ({
      name: groupName(group),
      cachegroups: [],
      members: members.map((name) => ({ name: monitorName(name), host: `${name}.test`, port: 80 })),
    }));
    for (const name of names) {
      const { exchange, links } = this.#add(name, cachesOf(name));
      const document: AssignmentDocument = {
        ...{ version: 1, revision: 1, cdn: cdnName('cdn'), group: groupName(groupOf(name)) },
        ...{ redundancy: 'All', groups, handovers: [], failovers: [] },
      };
      links.apply(groups, document.group);
      exchange.apply({ document, site: null, peerIntervalMs: PEER_INTERVAL_MS, healthIntervalMs: 1000 });
    }
  }

  exchangeOf(monitor: string): ValuesExchange {
    return this.#get(monitor).exchange;
  }

  /** Sets what a monitor has measured. Without `kbps` its polls fail, and with null it stops polling the cache. */
  measure(monitor: string, cache: CacheName, values: Partial<CacheValues> | null): void {
    Object.assign(this.#get(monitor).states.get(cache) ?? {}, stateOf(cache, values));
  }

  /** Advances the clock second by second. In each, every monitor gets a report over each link that works. */
  run(seconds: number): void {
    for (let second = 0; second < seconds; second++) {
      this.nowMs += PEER_INTERVAL_MS;
      for (const [reader, { links }] of this.#monitors) for (const link of links.all) this.#ask(reader, link);
    }
  }

  #ask(reader: string, link: Link): void {
    const { exchange, links, layout } = this.#get(reader);
    const reached = ({ members }: Link) =>
      members.find(({ name }) => this.links.get(`${reader}>${name}`) !== null);
    const [member, values, sentMs] = [reached(link), exchange.wanted(link), this.nowMs];
    if (member === undefined || values === undefined) return;
    const relay = links.all.flatMap((one) => (reached(one) ? [] : one.group));
    const request = readReportRequest(JSON.stringify({ values, layout: layout.hash }));
    const groups = new Set(link.kind === 'member' ? relay : [link.group, ...relay]);
    const json = JSON.stringify(this.exchangeOf(member.name).write(request, groups));
    exchange.receive(
      link,
      member.url,
      JSON.parse(this.links.get(`${reader}>${member.name}`)?.(json) ?? json),
      sentMs,
    );
  }

  #get(name: string): Monitor {
    const monitor = this.#monitors.get(name);
    if (monitor === undefined) throw new Error(`no monitor is called ${name}`);
    return monitor;
  }

  #add(self: string, caches: readonly CacheName[]): Monitor {
    const states = new Map(caches.map((cache) => [cache, stateOf(cache, null)]));
    const observed = new Map(caches.map((name) => [name, { name } as ObservedCache]));
    const layout = new Layout([[...observed.values()]]);
    const links = new Links({ failuresOf: () => 0, self: monitorName(self), userAgent: self });
    const isAnswering = (cache: CacheName): boolean => !this.dead.has(cache);
    const exchange = new ValuesExchange({
      self,
      links,
      now: () => this.nowMs,
      verdicts: {
        known: { pace: USUAL_PACE, caches: { layout, isAnswering, get: (cache) => observed.get(cache) } },
        views: { get: (cache) => states.get(cache) as unknown as CacheView },
      },
      parts: {
        states: {
          sorted: [...states.values()],
          get polledLocally() {
            return [...states.values()].filter(isPolledLocally);
          },
        },
        extraPolls: {
          withOpinions: caches,
          opinionsOf: (cache) => {
            const values = this.opinions.get(`${self} ${cache}`);
            return values === undefined ? null : stateOf(cache, values).polls;
          },
        },
      },
    });
    return this.#monitors.getOrInsert(self, { exchange, links, layout, states });
  }
}

const groupOf = (monitor: string): string => monitor.replace(/-\d+$/, '');

function stateOf(name: CacheName, measured: Partial<CacheValues> | null): CacheState {
  const { loadAverage, kbps, connections, healthMs, capacityKbps, fastestKbps } = {
    ...NO_VALUES,
    ...measured,
  };
  const vitals = {
    loadAverage,
    kbpsOut: kbps,
    maxKbps: capacityKbps,
    interfaces: [{ maxKbps: capacityKbps }],
  };
  const health = { isAnswering: kbps !== null, vitals, goodDurationMs: healthMs };
  const polls = { health, connections, capacityKbps: fastestKbps };
  const phase = measured === null ? 'remote' : 'local';
  return {
    monitored: { name, monitoredInterfaces: [] },
    phase,
    verdict: { isAvailable: true },
    polls,
  } as unknown as CacheState;
}
