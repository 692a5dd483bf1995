/** Puts into words what monitors report of themselves: their answer to routers, their snapshot and their version. */

import { count, listOf, moment, plural } from './format.ts';
import type { MemberFacts } from './types.ts';

export interface Monitor {
  readonly name: string;
  /** Absent for Go monitors. */
  readonly facts?: MemberFacts | undefined;
}

/** Returns true only if the monitor is known to refuse routers now. */
export const isRefusing = ({ facts }: Monitor): boolean =>
  facts?.isCurrent === true && facts.refusal !== null;

/** Returns `behind` or `different` if the monitor is known to have another snapshot than the rest. */
export const lagOf = ({ facts }: Monitor): string | null => (facts?.isCurrent && facts.snapshot?.lag) || null;

/** Returns `answers`, `refuses` or `unknown`. */
export function routersText(facts: MemberFacts | undefined): string {
  if (!facts?.isCurrent) return 'unknown';
  return facts.refusal === null ? 'answers' : 'refuses';
}

export interface Fact {
  readonly label: string;
  readonly text: string;
  readonly level: 'bad' | 'warn' | 'plain' | 'unknown';
}

/** The version and snapshot of a silent monitor are marked as its last known ones. Its answer to routers is unknown. */
export function factsOf({ facts }: Monitor, nowMs: number): Fact[] {
  const fact = (label: string, text: string, level: Fact['level']): Fact => ({ label, text, level });
  if (facts === undefined)
    return ['Routers', 'Snapshot', 'Version'].map((one) => fact(one, 'unknown', 'unknown'));
  const { version, snapshot, refusal, isCurrent, heardMs } = facts;
  const id = snapshot?.dateMs ? `${moment(snapshot.dateMs, nowMs)} UTC` : snapshot?.id.slice(0, 12);
  if (!isCurrent)
    return [
      fact('Routers', `unknown since ${moment(heardMs, nowMs)} UTC`, 'unknown'),
      fact('Snapshot', `last known: ${id ?? 'none'}`, 'unknown'),
      fact('Version', `last known: ${version}`, 'unknown'),
    ];
  return [
    refusal === null
      ? fact('Routers', 'answers them', 'plain')
      : fact('Routers', `refuses them: ${refusal.reason}`, 'bad'),
    fact(
      'Snapshot',
      [id ?? 'none yet', snapshot?.lag].filter(Boolean).join(', '),
      snapshot?.lag === null ? 'plain' : 'warn',
    ),
    fact('Version', version, 'plain'),
  ];
}

const namesOf = (monitors: readonly Monitor[]): string => listOf(monitors.map(({ name }) => name));

/** Answers "which monitor is behind, or refuses routers?" in a few sentences. */
export function monitorsSummary(monitors: readonly Monitor[]): { text: string; level: Fact['level'] } {
  const sentence = (some: readonly Monitor[], one: string, several: string): string | false =>
    some.length > 0 && `${namesOf(some)} ${some.length === 1 ? one : several}.`;
  const known = monitors.filter(({ facts }) => facts?.isCurrent);
  const unknown = monitors.filter(({ facts }) => !facts?.isCurrent);
  const refusing = known.filter(isRefusing);
  const lagging = (lag: string): Monitor[] => known.filter((one) => lagOf(one) === lag);
  const problems = [
    refusing.length > 1 && refusing.length === monitors.length
      ? `All ${count(monitors.length)} monitors refuse routers.`
      : sentence(refusing, 'refuses routers', 'refuse routers'),
    sentence(lagging('behind'), 'has an older snapshot', 'have an older snapshot'),
    sentence(lagging('different'), 'has a different snapshot', 'have a different snapshot'),
  ].filter(Boolean);
  const calm =
    known.length === 1
      ? `${known[0]?.name} answers routers.`
      : `${unknown.length === 0 ? 'All ' : ''}${plural(known.length, 'monitor')} answer routers, with the same snapshot.`;
  const text = [
    ...(problems.length > 0 || known.length === 0 ? problems : [calm]),
    unknown.length > 0 && `The state of ${namesOf(unknown)} is unknown.`,
  ];
  return {
    text: text.filter(Boolean).join(' '),
    level: refusing.length > 0 ? 'bad' : problems.length > 0 ? 'warn' : 'plain',
  };
}
