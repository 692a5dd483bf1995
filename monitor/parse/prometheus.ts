import type { Work } from '../../common/work.ts';
import { payloadFormat } from './payload-format.ts';
import { NO_STATS } from './payload-stats.ts';
import { BYTES_IN, BYTES_OUT, LOAD, NodeSeries } from './prometheus-node-series.ts';
import { SeriesStats } from './prometheus-series-stats.ts';
import { readSamples } from './prometheus-text-format.ts';
import type { Payload, Sample } from './sample.ts';
import { quotable, Unreadable } from './unreadable.ts';

/** The Prometheus text format, whatever the Content-Type, with node_exporter's names for load and interfaces. */
export const prometheus = payloadFormat('prometheus', readPrometheus);

function* readPrometheus({ cache, body, contentType, isHealthPoll }: Payload): Work<Sample> {
  const node = new NodeSeries();
  // The names in `HEALTH_STATS` have dots, so no series is among them.
  const stats = isHealthPoll === true ? null : new SeriesStats();
  const problem = yield* readSamples(body, (series, value) => {
    node.add(series, value);
    stats?.add(series, value);
  });
  const missing = (what: string, collector: string): Unreadable => {
    const advice =
      problem === null || /^(?:text\/plain|$)/i.test(contentType)
        ? `check node_exporter's ${collector} collector`
        : `the Content-Type is ${quotable(contentType)}, not text/plain: check health.polling.url and http_polling_format`;
    return new Unreadable(
      [`cache '${cache}' reports no ${what}`, problem, advice].filter(Boolean).join('; '),
    );
  };
  const loadAverages = node.loadAverages();
  if (Number.isNaN(loadAverages[0])) throw missing(`valid ${LOAD}`, 'loadavg');
  const interfaces = node.interfaces();
  if (interfaces.size === 0) throw missing(`device with ${BYTES_IN} and ${BYTES_OUT}`, 'netdev');
  return {
    loadAverages,
    interfaces,
    notAvailable: false,
    timestampMs: null,
    isLive: true,
    stats: stats ?? NO_STATS,
  };
}
