/** What the map shows: a dot for each cachegroup, and a hub for each group of monitors. */

import {
  type Cachegroup,
  type CachegroupState,
  needsAttention,
  stateOfCachegroup,
  worstFirst,
} from './cachegroups.ts';
import { count, listOf } from './format.ts';
import { healthOf, lossOf, type Polling } from './groups.ts';
import type { Point } from './map-layout.ts';
import { titleOf } from './sites.ts';
import { sortedBy } from './sorting.ts';
import type { MonitorGroups } from './types.ts';

export interface Dot extends Polling {
  readonly name: string;
  readonly state: CachegroupState;
  /** Its state and who polls it, as a sentence. */
  readonly text: string;
}

export interface Hub {
  readonly name: string;
  readonly isLost: boolean;
  readonly point: Point;
}

const UNPOLLED: Polling = { groups: [], home: null };

/** Returns the dots, the worst first. Healthy ones are sorted by name, with failovers first. */
export function dotsOf(cachegroups: readonly Cachegroup[], pollings: ReadonlyMap<string, Polling>): Dot[] {
  const rankOf = (one: Cachegroup) =>
    needsAttention(stateOfCachegroup(one)) ? worstFirst(one) : pollings.get(one.name)?.home ? 0 : 1;
  return sortedBy(cachegroups, rankOf, false, ({ name }) => name).map((cachegroup) => {
    const { name, available, unconfirmed, caches } = cachegroup;
    const polling = pollings.get(name) ?? UNPOLLED;
    const state = stateOfCachegroup(cachegroup);
    const up = `${count(available)} of ${count(caches)} up`;
    const unsure = unconfirmed > 0 && `${count(unconfirmed)} unconfirmed`;
    const text = [`${name}: ${state.word}`, up, unsure, pollingText(polling)].filter(Boolean).join(', ');
    return { ...polling, name, state, text };
  });
}

export const pollingText = ({ groups, home }: Polling) =>
  groups.length === 0 ? '' : `polled by ${groups.join(' and ')}${home === null ? '' : ` instead of ${home}`}`;

/**
 * Places each group at the cachegroup of its monitors, or of its name, or else at the most central one that it normally
 * polls. So a failover does not move it.
 */
export function hubsOf(
  document: MonitorGroups | null,
  dots: readonly Dot[],
  points: ReadonlyMap<string, Point>,
): Hub[] {
  if (document?.mode !== 'distributed') return [];
  const placed = dots.filter(({ name }) => points.has(name));
  return document.groups.flatMap((group) => {
    const { name } = group;
    const polled = placed.filter(({ groups }) => groups.includes(name));
    const usual = placed.filter(({ groups, home }) => (home ?? groups[0]) === name);
    const around = (usual.length > 0 ? usual : polled).flatMap((dot) => points.get(dot.name) ?? []);
    const mean = (key: keyof Point) => around.reduce((sum, one) => sum + one[key], 0) / around.length;
    const middle = { x: mean('x'), y: mean('y') };
    const distance = ({ x, y }: Point): number => Math.hypot(x - middle.x, y - middle.y);
    const own = [...group.members.map(({ cachegroup = '' }) => cachegroup), name];
    const [point] = [
      ...own.flatMap((one) => points.get(one) ?? []),
      ...around.sort((a, b) => distance(a) - distance(b)),
    ];
    return point === undefined ? [] : { name, isLost: healthOf(group) === 'dead', point };
  });
}

/** Returns a sentence for each group whose verdicts are missing, and for each that stands in for another. */
export function groupNews(document: MonitorGroups | null, dots: readonly Dot[]): string[] {
  const sentences = (document?.groups ?? []).flatMap((group) => {
    const title = titleOf(document, group.name);
    const moved = dots.filter(({ home }) => home === group.name);
    const takers = [...Map.groupBy(moved, ({ groups }) => groups.join(' and '))].map(
      ([taker, some]) => `${titleOf(document, taker)} takes ${listOf(some.map(({ name }) => name))}`,
    );
    if (healthOf(group) !== 'dead') return takers.map((text) => `${text} from ${title}`);
    return `${title} is ${lossOf(group.members)}${takers.length > 0 ? ': ' : ''}${takers.join('; ')}`;
  });
  return sentences.map((text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`);
}
