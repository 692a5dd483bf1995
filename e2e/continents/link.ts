import fs from 'node:fs';
import { at, caches, LOSS_PERCENT, monitors, ROUND_TRIP_MS, sites } from './layout.ts';
import { ping } from './network.ts';

const ROUND_TRIP_LOSS_PERCENT = 100 * (1 - (1 - LOSS_PERCENT / 100) ** 2);
/** Over four standard deviations for one path. */
const LOSS_TOLERANCE_PERCENT = 4.5;
const DELAY_TOLERANCE_MS = 30;

/** Measures the paths from every site to a monitor and a cache of every site. */
export async function measureLinks(): Promise<{ summary: string; problems: readonly string[] }> {
  const targets = sites.flatMap((site) => [monitors, caches].flatMap((kind) => at(site, kind).slice(0, 1)));
  const paths = await Promise.all(
    sites.flatMap((from) => targets.map(async (to) => ({ from, to, ...(await ping(from, to)) }))),
  );
  const problems = paths
    .filter(({ from, to, roundTripMs, lossPercent }) => {
      const isRight =
        from === to.site
          ? roundTripMs < DELAY_TOLERANCE_MS && lossPercent === 0
          : Math.abs(roundTripMs - ROUND_TRIP_MS) < DELAY_TOLERANCE_MS &&
            Math.abs(lossPercent - ROUND_TRIP_LOSS_PERCENT) < LOSS_TOLERANCE_PERCENT;
      return !isRight;
    })
    .map(
      (path) => `site ${path.from} to ${path.to.name}: ${path.roundTripMs} ms, ${path.lossPercent} % loss`,
    );

  const far = paths.filter(({ from, to }) => from !== to.site);
  const mean = (key: 'roundTripMs' | 'lossPercent'): number =>
    far.reduce((sum, path) => sum + path[key], 0) / far.length;
  const oneWayPercent = 100 * (1 - Math.sqrt(1 - mean('lossPercent') / 100));
  const congestionControl = fs.readFileSync('/proc/sys/net/ipv4/tcp_congestion_control', 'utf8').trim();
  const summary =
    `Measured between sites: ${mean('roundTripMs').toFixed(0)} ms round trip, ` +
    `${oneWayPercent.toFixed(1)} % loss each way. TCP congestion control: ${congestionControl}.`;
  return { summary, problems };
}
