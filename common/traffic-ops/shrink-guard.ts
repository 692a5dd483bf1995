import type { CacheName } from '../ids.ts';
import { finish, type Work } from '../work.ts';
import { pollingProblem } from './cache-probes.ts';
import { type CacheServer, type CrConfig, type MonitoringConfig, statusOf } from './monitoring.ts';
import type { PollingProtocol } from './polling-protocol.ts';
import { newStatusOf } from './status-changes.ts';

/**
 * If fewer caches than this disappear, nothing is held back: in small CDNs that is a large share, but normal.
 * This limit does not apply to caches that can no longer be polled, which is a mistake in a CDN of any size.
 */
const FEW_CACHES = 10;

/** If more than this share of the caches is lost at once, it is probably a mistake. */
const MOST_SHARE = 0.25;

/** Default time to hold back a snapshot that has lost many caches, in ms. */
export const SHRINK_HOLD_MS = 300_000;

/** Backup files that were in force this recently are compared with the first snapshot after a start: ms. */
export const RECENT_MS = 3_600_000;

/** Longest normal time between two answers in ms, unless Traffic Ops is polled less often. */
const SLOW_ANSWER_MS = 30_000;

/** What the guard needs of a snapshot. Monitors use one document, routers the other. */
export interface GuardedSnapshot {
  readonly crConfig: Pick<CrConfig, 'caches'>;
  readonly monitoring: Pick<MonitoringConfig, 'caches' | 'profiles'>;
}

export interface GuardConditions {
  /** How long the caches have to be missing; 0: nothing is held back. */
  readonly holdMs: number;
  /** Time between polls of Traffic Ops. */
  readonly intervalMs: number;
  readonly nowMs: number;
  readonly pollingProtocol: PollingProtocol;
}

/**
 * Holds back a snapshot that has lost many caches at once, because routers would drop healthy caches.
 *
 * - Caches are missing: held back until Traffic Ops has repeated it for a while. It may come from a
 *   half-restored database, but also be intended. Then waiting does no harm: monitors see that they are down.
 * - Monitors could no longer poll them: held back until Traffic Ops is corrected, because that is never
 *   intended. Caches that should not be polled are ONLINE or OFFLINE.
 */
export class ShrinkGuard {
  /** For how long Traffic Ops has left out the caches, and when it last did; null: it does not. */
  #said: { readonly forMs: number; readonly lastMs: number } | null = null;
  #lost = 0;

  /** How many caches are lost in the snapshot that is held back; 0: none is held back. */
  get lost(): number {
    return this.#lost;
  }

  /**
   * Checks the present snapshot of Traffic Ops. While Traffic Ops does not answer, its database may still be
   * under repair, so a longer gap between two answers counts only as much as a slow answer takes.
   *
   * @returns why the snapshot must not come into force yet; undefined: it may
   */
  problem(
    inForce: GuardedSnapshot | undefined,
    fresh: GuardedSnapshot,
    conditions: GuardConditions,
  ): string | undefined {
    return finish(this.problemInSteps(inForce, fresh, conditions));
  }

  *problemInSteps(
    inForce: GuardedSnapshot | undefined,
    fresh: GuardedSnapshot,
    { holdMs, intervalMs, nowMs, pollingProtocol }: GuardConditions,
  ): Work<string | undefined> {
    if (inForce === undefined || isSame(inForce, fresh)) return this.#letPass();
    const losses = yield* lossesOf(inForce, fresh, pollingProtocol);
    const lost = losses.missing.length + losses.unpollable.length;
    const isBroken = stopsPolls(losses);
    const isShrunk = lost >= FEW_CACHES && lost > MOST_SHARE * losses.total;
    if (holdMs === 0 || !(isBroken || isShrunk)) return this.#letPass();
    const { forMs, lastMs } = this.#said ?? { forMs: 0, lastMs: nowMs };
    const countedMs = Math.min(Math.max(0, nowMs - lastMs), Math.max(2 * intervalMs, SLOW_ANSWER_MS));
    // If caches are missing after this, that is new.
    this.#said = { forMs: isBroken ? 0 : forMs + countedMs, lastMs: nowMs };
    const leftMs = holdMs - this.#said.forMs;
    if (leftMs <= 0) return this.#letPass();
    this.#lost = lost;
    const end = isBroken
      ? 'until Traffic Ops is corrected; caches that monitors should not poll must be ONLINE or OFFLINE'
      : `until ${new Date(nowMs + leftMs).toISOString()}, or until Traffic Ops has them again`;
    return `${described(losses)}: held back ${end}; changed statuses of caches apply at once; to use the whole snapshot at once, set snapshot_shrink_hold_ms to 0 (chart: trafficOps.shrinkHoldSeconds, but a change replaces every monitor)`;
  }

  /**
   * Call this when the present snapshot is refused for another reason. The time that caches were lost still
   * counts.
   */
  passOver(): void {
    this.#lost = 0;
  }

  #letPass(): undefined {
    this.#said = null;
    this.#lost = 0;
  }
}

const isSame = (one: GuardedSnapshot, other: GuardedSnapshot): boolean =>
  one.crConfig === other.crConfig && one.monitoring === other.monitoring;

interface Losses {
  /** How many caches could be lost. */
  readonly total: number;
  /** How many of them monitors poll. */
  readonly polled: number;
  /** Those that one of the new documents lacks. */
  readonly missing: readonly CacheName[];
  /** Those that monitors could no longer poll, and why. Monitors report such caches as down. */
  readonly unpollable: readonly (readonly [CacheName, string])[];
}

/**
 * Why a snapshot must not replace another one, however long Traffic Ops repeats it; undefined: it may. Used for
 * copies of snapshots, because a `ShrinkGuard` only sees those that Traffic Ops sends.
 */
export function lostPolls(
  inForce: GuardedSnapshot,
  fresh: GuardedSnapshot,
  protocol: PollingProtocol,
): string | undefined {
  const losses = finish(lossesOf(inForce, fresh, protocol));
  return stopsPolls(losses) ? described(losses) : undefined;
}

/** A single cache of several is no reason to hold back everything else. */
const stopsPolls = ({ unpollable, polled }: Losses): boolean =>
  unpollable.length > MOST_SHARE * polled && (unpollable.length > 1 || polled === 1);

/**
 * A cache that an operator has switched off is not lost. But it counts if it was switched off only while the
 * snapshot was held back: otherwise, this would bring a broken snapshot into force. The CDN snapshot in force
 * still has the status from before.
 */
function* lossesOf(
  inForce: GuardedSnapshot,
  fresh: GuardedSnapshot,
  protocol: PollingProtocol,
): Work<Losses> {
  const problemIn = ({ monitoring }: GuardedSnapshot, server: CacheServer): string | null =>
    pollingProblem(server, monitoring.profiles.get(server.profile), protocol);
  let total = 0;
  let polled = 0;
  const missing: CacheName[] = [];
  const unpollable: [CacheName, string][] = [];
  for (const [name, server] of inForce.monitoring.caches) {
    yield;
    const status = statusOf(newStatusOf(server, fresh));
    if (!inForce.crConfig.caches.has(name) || status === 'OFFLINE' || status === 'invalid') continue;
    const isPolled = status !== 'ONLINE';
    if (isPolled && problemIn(inForce, server) !== null) continue;
    const next = fresh.crConfig.caches.has(name) ? fresh.monitoring.caches.get(name) : undefined;
    // Monitors ignore a cache without a status.
    const isMissing = next === undefined || next.status === '';
    const problem = isPolled && !isMissing ? problemIn(fresh, next) : null;
    const wasOff = statusOf(inForce.crConfig.caches.get(name) ?? '') === 'ADMIN_DOWN';
    if (status === 'ADMIN_DOWN' && (problem === null || wasOff)) continue;
    total++;
    if (isPolled) polled++;
    if (isMissing) missing.push(name);
    else if (problem !== null) unpollable.push([name, problem]);
  }
  return { total, polled, missing, unpollable };
}

function described({ total, polled, missing, unpollable }: Losses): string {
  const texts: string[] = [];
  if (missing.length > 0) {
    const some = `${missing.slice(0, 3).join(', ')}${missing.length > 3 ? ', …' : ''}`;
    texts.push(`the snapshot lacks ${missing.length} of the ${total} caches (${some})`);
  }
  const [first] = unpollable;
  if (first !== undefined) {
    const [name, problem] = first;
    texts.push(
      `with the new snapshot, monitors could not poll ${unpollable.length} of ${polled} caches (${name}: ${problem})`,
    );
  }
  return texts.join('; ');
}
