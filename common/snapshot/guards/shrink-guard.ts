import type { CacheName } from '../../ids.ts';
import { someNames } from '../../message-text.ts';
import { finish, STEP_ITEMS, type Work } from '../../work.ts';
import { newNames } from '../cache-identity.ts';
import { pollingProblem } from '../cache-probes.ts';
import {
  type CacheServer,
  type CrConfig,
  type MonitoringConfig,
  parseServerStatus,
  type Snapshot,
} from '../monitoring.ts';
import type { PollingProtocol } from '../polling-protocols.ts';

/** Losing fewer caches than this is normal in a small CDN, unless they are most of those that answer. */
const MIN_LOST_CACHES = 10;

/** If more than this share of the caches is lost at once, it is probably a mistake. */
const MAX_LOST_SHARE = 0.25;

export const isMassLoss = (lost: number, total: number): boolean =>
  lost >= MIN_LOST_CACHES && lost > MAX_LOST_SHARE * total;

/** The caches in service that a snapshot drops, and the others. */
export interface Removal {
  readonly missing: readonly CacheName[];
  readonly kept: readonly CacheName[];
}

type Counts = Readonly<Record<keyof Removal, number>>;

/** Returns how many of these caches answer, or null if it cannot tell. */
export type CountAnswering = (removal: Removal) => Counts | null;

export const countAll = ({ missing, kept }: Removal): Counts => ({
  missing: missing.length,
  kept: kept.length,
});

export const dropsMost = ({ missing, kept }: Counts): boolean => missing > 1 && missing > kept;

/** Default time to hold back a snapshot that has lost many caches, in ms. */
export const SHRINK_HOLD_MS = 300_000;

/**
 * After a start, the first snapshot is compared with the backup files if they were in force this recently.
 */
export const RECENT_BACKUP_MS = 3_600_000;

/** The longest normal gap between two responses, unless Traffic Ops is polled less often. */
const SLOW_RESPONSE_MS = 30_000;

/** The parts of a snapshot that the guard needs. Monitors use one document, routers the other. */
export interface GuardedSnapshot {
  readonly crConfig: Pick<CrConfig, 'caches'>;
  readonly monitoring: Pick<MonitoringConfig, 'caches' | 'profiles'>;
}

export interface GuardConditions {
  /** The time for which caches must stay missing. 0 disables the guard. */
  readonly holdBackMs: number;
  /** Time between polls of Traffic Ops. */
  readonly intervalMs: number;
  readonly nowMs: number;
  readonly pollingProtocol: PollingProtocol;
  /** True if snapshots come from a CDN file. It only changes the advice. */
  readonly isFile?: boolean;
  /** Without it, all caches count as answering. */
  readonly countAnswering?: CountAnswering | undefined;
}

/** New poll settings have failed at caches that answer today. */
export interface TrialFailure {
  /** The estimated number of caches that would go down. */
  readonly lost: number;
  /** Names the settings, and a cache with its error. */
  readonly reason: string;
}

export interface HeldBack {
  /** The number of caches that the snapshot loses. */
  readonly lost: number;
  /** What the snapshot loses. */
  readonly reason: string;
  /** The reason, with how long it applies and what to do. */
  readonly problem: string;
  /** In ms since 1970, or null if it is held back until Traffic Ops is corrected. */
  readonly untilMs: number | null;
}

/**
 * Holds back a snapshot that loses many caches at once, because routers would drop healthy caches.
 *
 * If caches are missing, it waits until Traffic Ops has repeated the snapshot for a while. The cause may be a
 * half-restored database. If the removal is intended, waiting does no harm: monitors see that the caches are
 * down.
 *
 * If caches become unpollable or fail a trial, it waits until that is corrected. That is never intended: caches
 * that should not be polled are ONLINE or OFFLINE.
 */
export class ShrinkGuard {
  /** The time for which Traffic Ops has omitted the caches and when it last did, or null if it does not. */
  #missing: { readonly forMs: number; readonly lastMs: number } | null = null;
  #heldBack: HeldBack | null = null;
  #isUndecided = false;

  /**
   * True while the latest snapshot waits only because it is unknown which caches answer. That is no problem to
   * report, and ends with the hold at the latest.
   */
  get isUndecided(): boolean {
    return this.#isUndecided;
  }

  /** Null unless the latest snapshot is held back. */
  get heldBack(): HeldBack | null {
    return this.#heldBack;
  }

  /**
   * Records the latest snapshot from Traffic Ops. A long gap between responses counts only as one slow
   * response, because the database may still be under repair during an outage.
   * @param failure the result of the snapshot's trial, if it has failed one
   */
  record(
    inForce: GuardedSnapshot | undefined,
    fresh: GuardedSnapshot,
    {
      holdBackMs,
      intervalMs,
      nowMs,
      pollingProtocol,
      isFile = false,
      countAnswering = countAll,
    }: GuardConditions,
    failure: TrialFailure | null = null,
  ): void {
    const missing = this.#missing;
    this.#missing = null;
    this.clearHeldBack();
    if (inForce === undefined || isSame(inForce, fresh)) return;
    const losses = lossesOf(inForce, fresh, pollingProtocol);
    const lost = losses.missing.length + losses.unpollable.length + (failure?.lost ?? 0);
    const isBroken = failure !== null || stopsPolls(losses.unpollable.length, losses.polled);
    const all = countAll(losses);
    const answering = all.missing > 1 ? countAnswering(losses) : all;
    const isHeld = isBroken || isMassLoss(lost, all.missing + all.kept) || dropsMost(answering ?? all);
    if (holdBackMs === 0 || (!isHeld && answering !== null)) return;
    const { forMs, lastMs } = missing ?? { forMs: 0, lastMs: nowMs };
    const countedMs = Math.min(Math.max(0, nowMs - lastMs), Math.max(2 * intervalMs, SLOW_RESPONSE_MS));
    // Time spent with unpollable caches does not count towards the wait for missing ones.
    const missingMs = isBroken ? 0 : forMs + countedMs;
    const leftMs = holdBackMs - missingMs;
    if (leftMs <= 0) return;
    this.#missing = { forMs: missingMs, lastMs: nowMs };
    this.#isUndecided = !isHeld;
    if (!isHeld) return;
    const reason = [describeLosses(losses, answering), failure?.reason].filter(Boolean).join('; ');
    const source = isFile ? 'the file' : 'Traffic Ops';
    const untilCorrected =
      failure === null
        ? `until ${source} is corrected; caches that monitors should not poll must be ONLINE or OFFLINE`
        : `until ${source} is corrected, or the caches answer with the new settings`;
    const end = isBroken
      ? untilCorrected
      : `until ${new Date(nowMs + leftMs).toISOString()}, or until ${source} has them again`;
    const offline = isFile ? '' : '; OFFLINE does not apply, because snapshots omit such caches';
    const problem = `${reason}: held back ${end}; to take a cache out meanwhile, use ADMIN_DOWN, which applies immediately${offline}; to use the whole snapshot now, set snapshot_shrink_hold_ms to 0 (chart: trafficOps.shrinkHoldSeconds, but a change replaces every monitor)`;
    this.#heldBack = { lost, reason, problem, untilMs: isBroken ? null : nowMs + leftMs };
  }

  /** Call when the latest snapshot is rejected for another reason. The time counted so far stays. */
  clearHeldBack(): void {
    this.#heldBack = null;
    this.#isUndecided = false;
  }
}

/** Unchanged documents keep their identity, so `===` is enough. */
export const isSame = (one: GuardedSnapshot, other: GuardedSnapshot): boolean =>
  one.crConfig === other.crConfig && one.monitoring === other.monitoring;

/** A cache is missing if one of the new documents lacks it. */
interface Losses extends Removal {
  /** The number of caches that monitors poll. */
  readonly polled: number;
  /** Caches that would become unpollable, with the reason. Monitors report such caches as down. */
  readonly unpollable: readonly (readonly [CacheName, string])[];
}

/**
 * Returns the reason why a snapshot must never replace another, or undefined if it may. Used for stored
 * copies, because a `ShrinkGuard` only sees what Traffic Ops sends.
 */
export function lostPolls(
  inForce: GuardedSnapshot,
  fresh: GuardedSnapshot,
  protocol: PollingProtocol,
): string | undefined {
  const losses = lossesOf(inForce, fresh, protocol);
  return stopsPolls(losses.unpollable.length, losses.polled) ? describeLosses(losses) : undefined;
}

/** Returns true if too many of the polled caches fail. One among several is no reason to hold back everything else. */
export const stopsPolls = (failing: number, polled: number): boolean =>
  failing > MAX_LOST_SHARE * polled && (failing > 1 || polled === 1);

/**
 * A cache that an operator has switched off is not lost, unless that happened while the snapshot was held
 * back: otherwise switching caches off would let a broken snapshot through. The CDN snapshot in force still
 * has the earlier status.
 */
function lossesOf(inForce: GuardedSnapshot, fresh: GuardedSnapshot, protocol: PollingProtocol): Losses {
  const [before, after] = [
    finish(findPollingProblems(inForce, protocol)),
    finish(findPollingProblems(fresh, protocol)),
  ];
  let polled = 0;
  const missing: CacheName[] = [];
  const kept: CacheName[] = [];
  const unpollable: [CacheName, string][] = [];
  const renamed = newNames(inForce.monitoring.caches, fresh.monitoring.caches);
  for (const [name, server] of inForce.monitoring.caches) {
    const newName = renamed.get(name) ?? name;
    const status = parseServerStatus(newStatusOf({ name: newName, status: server.status }, fresh));
    if (!inForce.crConfig.caches.has(name) || status === 'OFFLINE' || status === 'invalid') continue;
    const isPolled = status !== 'ONLINE';
    if (isPolled && before.has(name)) continue;
    const next = fresh.crConfig.caches.has(newName) ? fresh.monitoring.caches.get(newName) : undefined;
    // Monitors ignore a cache without a status.
    const isMissing = next === undefined || next.status === '';
    const problem = isPolled && !isMissing ? (after.get(newName) ?? null) : null;
    const wasOff = parseServerStatus(inForce.crConfig.caches.get(name) ?? '') === 'ADMIN_DOWN';
    if (status === 'ADMIN_DOWN' && (problem === null || wasOff)) continue;
    if (isPolled) polled++;
    (isMissing ? missing : kept).push(name);
    if (problem !== null) unpollable.push([newName, problem]);
  }
  return { polled, missing, kept, unpollable };
}

/** A config is compared when it arrives, at every poll while it is held back, and with its successor. */
const knownProblems = new WeakMap<object, Partial<Record<PollingProtocol, ReadonlyMap<CacheName, string>>>>();

/** Returns the caches that cannot be polled, each with the reason. */
export function* findPollingProblems(
  { monitoring }: GuardedSnapshot,
  protocol: PollingProtocol,
): Work<ReadonlyMap<CacheName, string>> {
  const known = knownProblems.get(monitoring)?.[protocol];
  if (known !== undefined) return known;
  const problems = new Map<CacheName, string>();
  let count = 0;
  for (const server of monitoring.caches.values()) {
    const problem = pollingProblem(server, monitoring.profiles.get(server.profile), protocol);
    if (problem !== null) problems.set(server.name, problem);
    if (++count % STEP_ITEMS === 0) yield;
  }
  knownProblems.set(monitoring, { [protocol]: problems });
  return problems;
}

function describeLosses(
  { polled, missing, kept, unpollable }: Losses,
  answering: Counts | null = null,
): string {
  const texts: string[] = [];
  if (missing.length > 0) {
    const some = someNames(missing, 3, ', …');
    const isDecisive = answering !== null && dropsMost(answering) && missing.length <= kept.length;
    const ofAnswering = isDecisive
      ? `, and ${answering.missing} of the ${answering.missing + answering.kept} that answer`
      : '';
    texts.push(
      `the snapshot lacks ${missing.length} of the ${missing.length + kept.length} caches (${some})${ofAnswering}`,
    );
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

/** The parts of a new snapshot that contain statuses. */
interface StatusSource {
  readonly monitoring: Pick<MonitoringConfig, 'caches'>;
  readonly crConfig: Pick<CrConfig, 'caches'>;
}

/**
 * Returns a cache's status in a new snapshot. Traffic Ops omits OFFLINE caches from the monitoring config,
 * but the CDN snapshot may have them. If neither has a status, the old one stays.
 */
export const newStatusOf = (
  { name, status }: Pick<CacheServer, 'name' | 'status'>,
  { monitoring, crConfig }: StatusSource,
): string => monitoring.caches.get(name)?.status || crConfig.caches.get(name) || status;

/**
 * Returns the new status of each current cache whose status has changed. A cache that is only pollable with
 * the rest of the new snapshot keeps its status, because it would be reported down.
 */
export function changedStatuses(
  inForce: Pick<MonitoringConfig, 'caches' | 'profiles'>,
  fresh: StatusSource,
  protocol: PollingProtocol,
): ReadonlyMap<CacheName, string> {
  const changed = new Map<CacheName, string>();
  const renamed = newNames(inForce.caches, fresh.monitoring.caches);
  for (const server of inForce.caches.values()) {
    const status = newStatusOf(
      { name: renamed.get(server.name) ?? server.name, status: server.status },
      fresh,
    );
    if (status === server.status) continue;
    const isPollable = pollingProblem(server, inForce.profiles.get(server.profile), protocol) === null;
    if (isPollable || parseServerStatus(status) !== 'REPORTED') changed.set(server.name, status);
  }
  return changed;
}

/** Notes in the snapshot in force which of its statuses are those of the one that is held back. */
export function whileHeldBack(inForce: Snapshot, fresh: Pick<Snapshot, 'monitoring' | 'crConfig'>): Snapshot {
  const renamed = newNames(inForce.monitoring.caches, fresh.monitoring.caches);
  const caches = [...inForce.monitoring.caches.values()].flatMap(({ name, status }) =>
    newStatusOf({ name: renamed.get(name) ?? name, status: '' }, fresh) === status ? name : [],
  );
  return { ...inForce, heldBack: { date: fresh.crConfig.stats.date ?? 0, caches } };
}
