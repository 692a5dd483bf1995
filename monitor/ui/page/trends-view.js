/**
 * Bandwidth and available caches of the last hours, as the monitor has kept them.
 * @import { CdnPoint, Trend, TrendRange } from '../types.ts'
 */
import { chart, spanOf, withGaps } from './chart.js';
import { monitorNow } from './clock.js';
import { byId, replaceChanged } from './dom.js';
import { bitRate, count } from './format.js';
import { sparkline } from './sparkline.js';

/** @type {Record<TrendRange, number>} */
const rangesMs = { '15m': 900_000, '1h': 3_600_000, '6h': 21_600_000 };

/** The points of the chosen range. @param {Trend<CdnPoint>} trend @param {TrendRange} range */
export function pointsIn({ points }, range) {
  const fromMs = monitorNow() - rangesMs[range];
  return points.filter(({ timeMs }) => timeMs >= fromMs);
}

/** @param {readonly CdnPoint[]} points @param {'kbps' | 'available' | 'down'} key */
const lineOf = (points, key) => points.map((point) => ({ timeMs: point.timeMs, value: point[key] }));

/** @param {Trend<CdnPoint>} trend @param {TrendRange} range */
export function showTrends({ points, stepMs }, range) {
  byId('trends-empty').hidden = points.length > 0;
  const options = { span: spanOf(points, rangesMs[range], monitorNow()), stepMs };
  replaceChanged(
    byId('trends-charts'),
    points.length === 0
      ? []
      : [
          chart('Sending', lineOf(points, 'kbps'), { ...options, say: bitRate }),
          chart('Caches available', lineOf(points, 'available'), { ...options, say: count, kind: 'good' }),
          chart('Caches down', lineOf(points, 'down'), { ...options, say: count, kind: 'bad' }),
        ],
  );
}

/** The small picture in the summary. @param {Trend<CdnPoint>} trend */
export function showRecentTraffic(trend) {
  const line = withGaps(lineOf(pointsIn(trend, '1h'), 'kbps'), trend.stepMs);
  byId('bandwidth-spark').replaceChildren(
    sparkline(line, { label: 'What all caches sent in the last hour' }),
  );
}
