import type { Work } from '../../../common/work.ts';
import { payloadFormat } from '../payload-format.ts';
import { NO_STATS } from '../payload-stats.ts';
import type { Payload, Sample } from '../sample.ts';
import { quotable, Unreadable } from '../unreadable.ts';
import { BYTES_IN, BYTES_OUT, LOAD, NodeSeries } from './node-series.ts';
import { SeriesStats } from './series-stats.ts';
import { InvalidLine, readSamples } from './text-format.ts';

/** The Prometheus text format, whatever the Content-Type, with node_exporter's names for load and interfaces. */
export const prometheus = payloadFormat('prometheus', readPrometheus);

function* readPrometheus({ cache, body, contentType, isHealthPoll }: Payload): Work<Sample> {
  const node = new NodeSeries();
  // The names in `HEALTH_STATS` have dots, so no series is among them.
  const stats = isHealthPoll === true ? null : new SeriesStats();
  try {
    yield* readSamples(body, (series, value) => {
      node.add(series, value);
      stats?.add(series, value);
    });
  } catch (error) {
    if (!(error instanceof InvalidLine) || /^(?:text\/plain|$)/i.test(contentType)) throw error;
    throw new Unreadable(
      `${error.message}; the Content-Type is ${quotable(contentType)}, not text/plain: check health.polling.url and http_polling_format`,
    );
  }
  const loadAverages = node.loadAverages();
  if (Number.isNaN(loadAverages[0]))
    throw new Unreadable(
      `cache '${cache}' reports no valid ${LOAD}; check node_exporter's loadavg collector`,
    );
  const interfaces = node.interfaces();
  if (interfaces.size === 0) {
    throw new Unreadable(
      `cache '${cache}' reports no device with ${BYTES_IN} and ${BYTES_OUT}; check node_exporter's netdev collector`,
    );
  }
  return {
    loadAverages,
    interfaces,
    notAvailable: false,
    timestampMs: null,
    isLive: true,
    stats: stats ?? NO_STATS,
  };
}
