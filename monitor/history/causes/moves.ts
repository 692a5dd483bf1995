import type { ChangeKind } from '../../api/web-ui-routes.ts';
import type { Explanation } from '../../health/explanation.ts';
import type { NewChange } from '../change.ts';
import { oneLine, someNames } from './texts.ts';

/** Who polls one cachegroup. Another site counts as a group. */
export interface Polling {
  /** Sorted. During a handover, only the old owner. */
  readonly groups: readonly string[];
  /** The new owner while a handover is in progress. */
  readonly next?: string;
  /** Set while `groups` poll in place of the cachegroup's own. */
  readonly failover?: {
    readonly homes: readonly string[];
    readonly cause: string;
    /** True if the cause is older than this process. Other monitors have recorded it. */
    readonly isOld: boolean;
  };
}

/** Returns the handovers, failovers and failbacks between two states. Added and removed cachegroups are none. */
export function movesBetween(
  before: ReadonlyMap<string, Polling>,
  after: ReadonlyMap<string, Polling>,
  timeMs: number,
): NewChange[] {
  return [...after].flatMap(([name, is]) => {
    const was = before.get(name);
    return (was === undefined ? [] : movesOf(was, is)).map(
      ([kind, reason, move]): NewChange => ({
        timeMs,
        subject: 'cachegroup',
        name,
        cachegroup: name,
        kind,
        reason: oneLine(reason),
        ...(move && { cause: { summary: oneLine(reason), move } }),
      }),
    );
  });
}

type Move = readonly [kind: ChangeKind, reason: string, move?: Explanation['move']];

function movesOf(was: Polling, is: Polling): Move[] {
  const hasMoved = was.groups.join() !== is.groups.join();
  const [from, to] = [someNames(was.groups), someNames(is.groups)];
  if (is.failover !== undefined) {
    const { homes, cause, isOld } = is.failover;
    if (was.failover === undefined ? isOld : !hasMoved) return [];
    const move = { from: was.failover === undefined ? someNames(homes) : from, to, why: oneLine(cause) };
    return [['failover', `from ${move.from} to ${to}: ${cause}`, move]];
  }
  if (was.failover !== undefined) {
    const { homes } = was.failover;
    const owners = is.next === undefined ? is.groups : [is.next];
    return owners.some((group) => homes.includes(group))
      ? [['failback', `from ${from} back to ${someNames(owners)}`, { from, to: someNames(owners) }]]
      : [['handover', `from ${someNames(homes)} to ${someNames(owners)}: this ends the failover`]];
  }
  const moves: Move[] = [];
  const isFinished = was.next !== undefined && is.groups.includes(was.next);
  if (was.next !== undefined && was.next !== is.next)
    moves.push(['handover', `from ${from} to ${was.next}: ${isFinished ? 'finished' : 'cancelled'}`]);
  if (hasMoved && !isFinished) moves.push(['handover', `from ${from} to ${to}`]);
  if (is.next !== undefined && is.next !== was.next)
    moves.push(['handover', `from ${to} to ${is.next}: started`]);
  return moves;
}
