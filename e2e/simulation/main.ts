/** `npm run simulate`. See README.md in this folder. */
import { parseArgs } from 'node:util';
import { messageOf } from '../../common/log.ts';
import { countCosts, type Size } from './costs.ts';
import { KINDS, type Kind } from './random-cdn.ts';
import { runSeed } from './random-run.ts';

const USAGE = `Usage: npm run simulate -- ${KINDS.join('|')} [--seed 1] [--runs 1] [--timeline]
       npm run simulate -- costs [--groups 2] [--members 2] [--caches 400] [--dead 10]`;

const OPTIONS = {
  seed: { type: 'string', default: '1' },
  runs: { type: 'string', default: '1' },
  groups: { type: 'string', default: '2' },
  members: { type: 'string', default: '2' },
  caches: { type: 'string', default: '400' },
  dead: { type: 'string', default: '10' },
  timeline: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

async function printSeeds(kind: Kind, first: number, runs: number, isWhole: boolean): Promise<void> {
  const failed: number[] = [];
  const totals = new Map<string, number>();
  for (let seed = first; seed < first + runs; seed++) {
    const { failure, timeline, counts } = await runSeed(kind, seed);
    for (const [what, count] of counts) totals.set(what, (totals.get(what) ?? 0) + count);
    if (isWhole) console.log(`${timeline}\n`);
    if (failure === null) continue;
    failed.push(seed);
    console.log(`${failure}\n`);
  }
  for (const [what, total] of [...totals].sort()) console.log(`${String(total).padStart(8)}  ${what}`);
  console.log(`${failed.length} of ${runs} seeds fail${failed.length > 0 ? `: ${failed.join(' ')}` : ''}`);
  if (failed.length > 0) process.exitCode = 1;
}

async function printCosts(size: Size): Promise<void> {
  const round = (value: number): number => Number(value.toPrecision(3));
  for await (const costs of countCosts(size)) {
    const { phase, pollsPerLive, pollsPerDead, routes, mostBytes, healthyDown, deadUpUntilMs } = costs;
    const all = [...routes.values()].reduce(
      (total, { requests, bytes }) => ({ requests: total.requests + requests, bytes: total.bytes + bytes }),
      { requests: 0, bytes: 0 },
    );
    console.log(
      `${phase}: ${healthyDown} healthy caches down, dead ones available until ${deadUpUntilMs / 1000} s`,
    );
    console.log(
      `  polls per interval: ${round(pollsPerLive)} of a live cache, ${round(pollsPerDead)} of a dead one`,
    );
    console.log(`  served per monitor and second (the busiest: ${round(mostBytes / 1000)} kB):`);
    for (const [route, { requests, bytes }] of [...[...routes].sort(), ['all', all] as const])
      console.log(
        `    ${route.padEnd(24)}${`${round(requests)} requests`.padEnd(18)}${round(bytes / 1000)} kB`,
      );
  }
}

/** Returns the command that the arguments ask for. */
function parseCommand(): () => Promise<void> | void {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  if (values.help) return () => console.log(USAGE);
  const integer = (name: keyof typeof OPTIONS, min: number, max: number): number => {
    const value = Number(values[name]);
    if (Number.isInteger(value) && value >= min && value <= max) return value;
    throw new Error(`--${name} must be a whole number from ${min} to ${max}`);
  };
  const [seed, runs] = [integer('seed', 0, 2 ** 32 - 1), integer('runs', 1, 1_000_000)];
  const size = {
    groups: integer('groups', 1, 100),
    members: integer('members', 1, 100),
    caches: integer('caches', 1, 65_000),
    deadPercent: integer('dead', 0, 100),
  };
  const command = positionals.join(' ');
  const kind = KINDS.find((one) => one === command);
  if (kind !== undefined) return () => printSeeds(kind, seed, runs, values.timeline);
  if (command === 'costs') return () => printCosts(size);
  throw new Error(`name one of ${KINDS.join(', ')} or costs`);
}

try {
  void parseCommand()();
} catch (error) {
  console.error(`${messageOf(error)}\n${USAGE}`);
  process.exitCode = 2;
}
