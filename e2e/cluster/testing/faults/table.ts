import { problemsOf, type Row } from './limits.ts';
import type { Length } from './stage.ts';

/** The results as a Markdown table. */
export function table(rows: readonly Row[]): string {
  const head = [
    '| fault | took | samples | not 200 | allowed | longest gap | wrong | slowest detection | test held up | met |',
    '|---|---|---|---|---|---|---|---|---|---|',
  ];
  const lines = rows.map((row) => {
    const { fault, allowed, sight, tookMs } = row;
    return [
      fault.name,
      `${(tookMs / 1000).toFixed(0)} s`,
      sight.samples,
      sight.refusals.length,
      allowed.share === 0 ? 'none' : `${(100 * allowed.share).toFixed(0)} % in ${allowed.withinMs / 1000} s`,
      ms(sight.longestGapMs),
      sight.wrongs,
      ms(sight.slowestMs),
      ms(sight.stalledMs),
      problemsOf(row).length === 0 ? 'yes' : '**no**',
    ].join(' | ');
  });
  return [...head, ...lines.map((line) => `| ${line} |`)].join('\n');
}

const ms = (value: number): string => `${value.toFixed(0)} ms`;

/** How the results were measured. */
export interface Run {
  /** Number of caches in the CDN. */
  readonly caches: number;
  readonly length: Length;
  /** From calling `helm install` to the first 200 through the routers' Service. */
  readonly firstAnswerMs: number;
}

/** The page `docs/faults.md`. */
export function document(rows: readonly Row[], { caches, length, firstAnswerMs }: Run): string {
  const samples = rows.reduce((sum, { sight }) => sum + sight.samples, 0);
  return `# Faults

<!-- Written by e2e/cluster/faults.itest.ts: "npm run e2e:full". -->

What a Traffic Router notices of faults, measured on a simulated CDN of ${caches} caches. Three groups of two monitors
and two operators were installed with \`helm install\` on Kubernetes with three nodes, all on one machine with two cores.
The test read \`/publish/CrStates\` through the routers' Service ten times a second, over a new connection each time,
with a timeout of 2 s; ${samples.toLocaleString('en')} times in all. Meanwhile a tenth of the caches was broken, in six ways:
every 0.4 s one cache failed and another one recovered.

From \`helm install\` to the first 200 through the Service: ${(firstAnswerMs / 1000).toFixed(1)} s.

A fault is **met** if it stays within these limits:

- **not 200**: answers other than 200, timeouts and refused connections. None are allowed, with two exceptions. These
  faults come without warning, so a monitor gets its share of the requests until it is removed from the Service:
  - a monitor that hangs (\`monitor stopped\`, by SIGSTOP) may cost its share for 10 s. Kubernetes removes it when its
    readiness probe has failed twice.
  - a node that is cut off may cost the share of its monitors for 15 s.
- **longest gap**: longest time between two answers with 200; no limit.
- **wrong**: how many times a working cache was reported as unavailable; none is allowed. Every answer is checked for all
  caches.
- **slowest detection**: longest time that a broken cache was reported as available. The limit is 5 s: the poll interval
  (1 s), the timeout of a poll (1.5 s), the intervals of requests within the group and between groups (1 s each), and
  half a second to process results. If a monitor ends, 4 s more are allowed, because both requests may wait for it. The
  time that the test itself was held up is added.

${table(rows)}

| fault | what is done |
|---|---|
${rows.map(({ fault }) => `| ${fault.name} | ${fault.about} |`).join('\n')}

${length === 'full' ? 'These are the figures of the full form.' : 'These are the figures of the short form.'} \`npm run e2e\` runs the short one, \`npm run e2e:full\` the full one, which writes this page.
`;
}
