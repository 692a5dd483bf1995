import { haproxyVersion } from './haproxy.ts';
import type { Program } from './monitor-under-test.ts';
import { NginxCaches } from './nginx-caches.ts';
import { chosenProfile, measurePollCost, type PollCost, type PolledProfile } from './poll-cost.ts';
import {
  chosenNumbers,
  chosenWindow,
  inTurns,
  median,
  percent,
  printHeader,
  printRow,
  ratioCell,
} from './turns.ts';

type CostsOf = (program: Program) => readonly PollCost[];

/** A program with fewer or more polls than were due, by this fraction, did different work. */
const POLL_TOLERANCE = 0.05;

const PAYLOADS: readonly { readonly format: PolledProfile['format']; readonly isCompressed: boolean }[] = [
  { format: 'astats', isCompressed: false },
  { format: 'stats_over_http', isCompressed: false },
  { format: 'stats_over_http', isCompressed: true },
];

const microseconds = (costs: readonly PollCost[]): number[] => costs.map((cost) => cost.microseconds);
const fewestDone = (costs: readonly PollCost[]): string =>
  percent(Math.min(...costs.map(({ done }) => done)));

/** Prints the CPU time of a health poll as a ratio to `floor.ts`, `bare.ts` and HAProxy. */
export async function comparePolls(cachePort: number, port: number): Promise<void> {
  const options = { ...chosenWindow(), ...chosenProfile() };
  const sizes = chosenNumbers('BENCH_CACHES', [2000, 8000]);
  const programs: Program[] = ['floor', 'monitor', ...haproxyIfUsable(options.format), 'bare'];
  const notes: string[] = [];
  printHeader('caches', 'times floor.ts', 'times bare.ts', 'times HAProxy', 'due polls done', 'memory');
  const nginx = await NginxCaches.start(cachePort);
  try {
    for (const caches of sizes) {
      const costsOf = await inTurns(programs, (program) =>
        measurePollCost(program, caches, nginx, port, options),
      );
      const ours = costsOf('monitor');
      const ratios = (['floor', 'bare', 'haproxy'] as const).map((baseline) => timesCell(costsOf, baseline));
      printRow(
        caches,
        ...ratios,
        fewestDone(ours),
        `${median(ours.map((cost) => cost.residentMb)).toFixed(0)} MB`,
      );
      notes.push(...programs.map((program) => noteOf(`${caches} caches, ${program}`, costsOf(program))));
    }
  } finally {
    await nginx.stop();
  }
  console.log(`\n${notes.join('\n')}`);
}

/** Prints the CPU time of a health poll in each format as a ratio to `floor.ts`. */
export async function compareFormats(cachePort: number, port: number): Promise<void> {
  const [caches = 0] = chosenNumbers('BENCH_CACHES', [1000]);
  const programs = ['floor', 'monitor'] as const;
  const notes: string[] = [];
  printHeader('payload', 'times floor.ts');
  for (const { format, isCompressed } of PAYLOADS) {
    const options = { ...chosenWindow(), format, isProtected: false };
    const payload = isCompressed ? `${format} with gzip` : format;
    const nginx = await NginxCaches.start(cachePort, isCompressed);
    try {
      const costsOf = await inTurns<Program, PollCost>(programs, (program) =>
        measurePollCost(program, caches, nginx, port, options),
      );
      printRow(payload, timesCell(costsOf, 'floor'));
      notes.push(...programs.map((program) => noteOf(`${payload}, ${program}`, costsOf(program))));
    } finally {
      await nginx.stop();
    }
  }
  console.log(`\n${notes.join('\n')}`);
}

function haproxyIfUsable(format: PolledProfile['format']): Program[] {
  if (format !== 'astats') {
    console.log(`Skipping HAProxy: its checks read only 16 KB, less than a ${format} payload.\n`);
    return [];
  }
  const version = haproxyVersion();
  if (version === null) {
    console.log(
      'Skipping HAProxy: it is not installed. On Debian, as root: npx node scripts/setup.ts --bench\n',
    );
    return [];
  }
  console.log(`HAProxy ${version}\n`);
  return ['haproxy'];
}

/** Returns the monitor's cost as a ratio to a baseline, marked if the two did not do the same number of polls. */
function timesCell(costsOf: CostsOf, baseline: Program): string {
  const [ours, theirs] = [costsOf('monitor'), costsOf(baseline)];
  if (theirs.length === 0) return 'skipped';
  const isSameWork = [...ours, ...theirs].every(({ done }) => Math.abs(done - 1) <= POLL_TOLERANCE);
  const ratio = ratioCell(microseconds(ours), microseconds(theirs));
  return isSameWork ? ratio : `${ratio}, NOT COMPARABLE: the poll counts differ`;
}

const noteOf = (what: string, costs: readonly PollCost[]): string =>
  `${what}: ${median(microseconds(costs)).toFixed(0)} µs of CPU per poll, at least ${fewestDone(costs)} of due polls`;
