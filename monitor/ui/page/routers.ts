/** Answers "are routers asking?", for the tile and the `status` command. */

import { listOf, plural, roughly } from './format.ts';
import type { Overview } from './types.ts';

/** Routers ask every few seconds, and news of another monitor takes some seconds more. */
const SILENT_MS = 60_000;

export const haveRoutersStopped = ({ routers }: Pick<Overview, 'routers'>) =>
  (routers?.ageMs ?? 0) >= SILENT_MS;

export function routersTile({ routers, monitor: self }: Pick<Overview, 'routers' | 'monitor'>) {
  if (routers?.ageMs == null)
    return {
      ...({ level: 'unknown', state: 'none seen', text: 'no request yet' } as const),
      sentence: 'No router has asked this monitor, or any that reports to it.',
    };
  const { ageMs, monitor, addresses } = routers;
  const age = `${roughly(ageMs)} ago`;
  if (haveRoutersStopped({ routers }))
    return {
      ...({ level: 'bad', state: 'not asking', text: `last ${age}` } as const),
      sentence: `Routers have stopped asking. The last request went to ${monitor}, ${age}.`,
    };
  const isHere = addresses.count > 0;
  return {
    level: 'good' as const,
    state: 'asking',
    text: isHere ? `${plural(addresses.count, 'router')} here` : `at ${monitor}`,
    sentence: isHere
      ? `Routers ask ${self} from ${listOf(addresses.first, addresses.count)}.`
      : `Routers ask ${monitor}, last ${age}.`,
  };
}
