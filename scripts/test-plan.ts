import type { Job } from './jobs.ts';
import { type Phase, phases } from './phases.ts';
import type { Suite } from './suites.ts';

/** A part of the tests, with the jobs that a run takes from it. */
export interface PlannedPart extends Pick<Phase, 'name' | 'about'> {
  readonly jobs: readonly Job[];
}

const SHORT = '"npm test" (about 5 minutes on two cores)';
const REST = '"npm run test:rest" (about 30 minutes on two cores; needs root and "npm run setup")';

function describePart({ name, about, jobs }: PlannedPart): string {
  const { size } = new Set(jobs.flatMap(({ files }) => files));
  return `  ${name.padEnd(15)} ${about}${size > 1 ? ` (${size} files)` : ''}`;
}

/** Says what a run has, and which commands have the other tests. */
export function describePlan(suite: Suite, parts: readonly PlannedPart[]): string {
  const own = parts.map(describePart);
  if (suite === 'whole') return ['This run has these parts, with their slow tests:', ...own, ''].join('\n');
  const [command, otherCommand] = suite === 'short' ? [SHORT, REST] : [REST, SHORT];
  const others = phases
    .filter(({ isOnRequest, jobs }) => !isOnRequest && jobs(suite === 'short' ? 'rest' : 'short').length > 0)
    .map(({ name }) => (parts.some((part) => part.name === name) ? `more of ${name}` : name));
  const onRequest = phases.filter(({ isOnRequest }) => isOnRequest).map(({ name }) => name);
  return [
    `${command} runs:`,
    ...own,
    `It leaves to ${otherCommand}:`,
    `  ${others.join(', ')}`,
    'It leaves to "npm run test:all" (several hours):',
    `  slow variants, more random cases, ${onRequest.join(', ')}`,
    '',
  ].join('\n');
}
