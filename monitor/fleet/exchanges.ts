import type { CacheName, GroupName } from '../../common/ids.ts';
import { monotonicNow } from '../../common/time.ts';
import type { MonitorContext, MonitorParts } from './context.ts';
import { StatisticsExchange } from './statistics/statistics-exchange.ts';
import { RemoteDetails } from './values/remote-details.ts';
import type { ValuesExchange } from './values/values-exchange.ts';
import type { Verdicts } from './verdicts/knowledge.ts';

/** As in `DistributedMode`. */
interface WhoPolls extends Pick<Verdicts, 'known'> {
  readonly values: ValuesExchange;
  groupOf(cache: CacheName): GroupName | null;
  pollersOf(cache: CacheName): readonly GroupName[];
  isMonitoredByGroup(cache: CacheName): boolean;
}

/** Creates the exchanges of statistics and details. They follow the verdicts on caches, and never change one. */
export function newExchanges(
  { self, settings, logs, onFault }: MonitorContext,
  parts: MonitorParts,
  mode: WhoPolls,
): { exchange: StatisticsExchange | null; details: RemoteDetails } {
  const { links, statistics } = parts;
  const { known } = mode;
  const isDeveloperMonitor = settings().monitor.developerCaches.length > 0;
  const details = new RemoteDetails({
    client: links.client,
    now: monotonicNow,
    wallNow: Date.now,
    cdn: () => known.config.cdn,
    pathsTo: (cache) => mode.values.pathsTo(cache, mode.pollersOf(cache)),
  });
  if (isDeveloperMonitor) return { exchange: null, details };
  const exchange = new StatisticsExchange({
    self,
    links,
    statistics,
    observed: known.caches,
    log: logs.for('statistics'),
    hasGroupVerdict: (cache) => mode.isMonitoredByGroup(cache),
    groupOf: (cache) => mode.groupOf(cache) ?? 'unknown',
    failoverMs: () => Math.max(settings().monitor.groupFailoverMs, settings().monitor.site?.failoverMs ?? 0),
    onFault,
  });
  return { exchange, details };
}
