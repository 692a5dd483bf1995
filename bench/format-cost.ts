import { NginxCaches } from './nginx-caches.ts';
import { measurePollCost, type PolledProfile } from './poll-cost.ts';

const CACHES = 1000;
const ROUNDS = 3;
const WINDOW = { warmupMs: 8000, measureMs: 12_000, isProtected: false };

const PAYLOADS: readonly { readonly format: PolledProfile['format']; readonly isCompressed: boolean }[] = [
  { format: 'astats', isCompressed: false },
  { format: 'stats_over_http', isCompressed: false },
  { format: 'stats_over_http', isCompressed: true },
];

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;

/** Prints the CPU time of a health poll in each format. The floor and the monitor take turns. */
export async function measureFormats(cachePort: number, monitorPort: number): Promise<void> {
  console.log('| payload | floor, µs CPU per poll | monitor | times the floor | fewest polls done of due |');
  console.log('| --- | --- | --- | --- | --- |');
  for (const { format, isCompressed } of PAYLOADS) {
    const nginx = await NginxCaches.start(cachePort, isCompressed);
    const rounds: { readonly floor: number; readonly monitor: number; readonly done: number }[] = [];
    try {
      while (rounds.length < ROUNDS) {
        const floor = await measurePollCost('floor', CACHES, nginx, monitorPort, { ...WINDOW, format });
        const ours = await measurePollCost('monitor', CACHES, nginx, monitorPort, { ...WINDOW, format });
        rounds.push({ floor: floor.microseconds, monitor: ours.microseconds, done: ours.done });
      }
    } finally {
      await nginx.stop();
    }
    const cells = [
      isCompressed ? `${format} with gzip` : format,
      median(rounds.map(({ floor }) => floor)).toFixed(0),
      median(rounds.map(({ monitor }) => monitor)).toFixed(0),
      median(rounds.map(({ floor, monitor }) => monitor / floor)).toFixed(2),
      `${(100 * Math.min(...rounds.map(({ done }) => done))).toFixed(1)} %`,
    ];
    console.log(`| ${cells.join(' | ')} |`);
  }
}
