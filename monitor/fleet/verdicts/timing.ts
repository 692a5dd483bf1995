/** All durations that verdicts depend on: the fixed ones, then those that follow from the settings. See also `Pace`. */

import type { HealthProtocol } from '../../config/settings.ts';
import { MAX_FAR_TIMEOUTS } from '../../poll/poll-targets.ts';

/** The settings and intervals that verdicts between groups depend on. */
export interface VerdictRules {
  readonly protocol: HealthProtocol;
  readonly secondOpinionMs: number;
  readonly groupFailoverMs: number;
  /** The interval of health polls. */
  readonly intervalMs: number;
  /** The interval at which monitors poll each other. */
  readonly peerIntervalMs: number;
  /** The longest timeout of any cache. */
  readonly longestTimeoutMs: number;
}

export const usesSecondOpinions = ({ protocol, secondOpinionMs }: VerdictRules): boolean =>
  protocol === 'optimistic' && secondOpinionMs > 0;

export const NEVER = Number.NEGATIVE_INFINITY;

/** The state machine gets a tick this often. */
export const TICK_MS = 100;

/** Probes, expiry and prolonged waits need no finer steps. */
export const SLOW_TICK_MS = 500;

/** A round trip of this length leaves the data centre. The zones of one cloud region are nearer. */
export const FAR_MS = 5;

/** The same for a request between monitors, which includes the work of both, and of any proxy. */
export const FAR_GROUP_MS = 10;

/** Round trips and ages that differ by less are equal. An unknown round trip counts as this long. */
export const JITTER_MS = 100;

/** News normally reaches the next monitor within this time, so the times of two monitors may be off by as much. */
export const HOP_MS = 500;

/** A request to a monitor or a cache may take this long, however short the intervals are. */
export const REQUEST_MS = 2000;

/** No delay explains a larger difference between two times. It means another event, a pause or a restart. */
export const MAX_DELAY_MS = 5000;

/** Firewalls change rarely, so a calm path is probed and reported only this often. */
export const PROBE_INTERVAL_MS = 30_000;

/** With many paths, those that work are probed up to twice as rarely. The reach matrix still has current answers then. */
export const calmProbeMs = (paths: number): number =>
  Math.min(2 * PROBE_INTERVAL_MS, Math.max(PROBE_INTERVAL_MS, 100 * paths));

/** A verdict waits at most this long for deputies that are busy. */
export const MAX_WAIT_MS = 30_000;

/** A monitor is forgotten after this time without news. Until then it gets its paths back if it restarts. */
export const FORGET_MS = 600_000;

type PeerInterval = Pick<VerdictRules, 'peerIntervalMs'>;

/** News or a request arrives within this time, even if one is lost or goes through a relay. */
export const twoReportsMs = ({ peerIntervalMs }: PeerInterval): number => 2 * peerIntervalMs;

/** News takes at most three hops: to another member, to a relay, and from there. */
export const threeReportsMs = ({ peerIntervalMs }: PeerInterval): number => 3 * peerIntervalMs;

/** News is current for this long. Older changes have expired, or are in the whole reports. */
export const newsMs = ({ peerIntervalMs }: PeerInterval): number => 4 * peerIntervalMs;

/** What a site has said stays in force for this long, which allows for a third site in between. */
export const siteNewsMs = ({ peerIntervalMs }: PeerInterval): number => 5 * peerIntervalMs;

/** The lost paths of a silent group are shown for this long, so that a short silence does not hide them. */
export const shownPathsMs = ({ peerIntervalMs }: PeerInterval): number => 10 * peerIntervalMs;

/** Returns the time in which a monitor polls a cache once over each IP family. */
export const roundMs = ({ intervalMs }: VerdictRules, families: number): number => families * intervalMs;

/** Returns the age at which a poll is late, because the next one should have ended. */
export const lateMs = (rules: VerdictRules, families: number, timeoutMs: number): number =>
  roundMs(rules, families) + timeoutMs / 4;

/** A monitor is cut off if no cache responds for longer than this: two polls, which may be slow, and a report of them. */
export const maxSilenceMs = (rules: VerdictRules): number =>
  2 * Math.max(rules.intervalMs, rules.longestTimeoutMs) + rules.peerIntervalMs;

/** A monitor that had answers gets this long for its next two polls. Until then, it refutes the failures of others. */
export const refutingMs = (rules: VerdictRules, families: number, timeoutMs: number): number =>
  roundMs(rules, families) + 2 * timeoutMs;

/** After an outage, a monitor needs this long to ask all its caches and all groups again. */
export const catchUpMs = ({ intervalMs, peerIntervalMs }: VerdictRules): number =>
  intervalMs + Math.min(peerIntervalMs, intervalMs);

/** News of a failure travels to a deputy and its answer travels back, each perhaps through a relay. */
const ROUND_TRIPS = 3;

/**
 * Returns the time that other monitors get to poll a cache. The wait begins when the owner's poll is overdue,
 * which is after half its timeout.
 *
 * @param probeMs the longest time that any of them needs for a poll on a new connection
 */
export const waitMs = (
  rules: VerdictRules,
  timeoutMs: number,
  roundTripMs: number,
  probeMs: number,
): number =>
  timeoutMs / 2 +
  rules.secondOpinionMs +
  ROUND_TRIPS * roundTripMs +
  Math.min(probeMs, MAX_FAR_TIMEOUTS * timeoutMs);

/** The news of a single member may take three hops, where that of its group takes two. */
export const missedMemberMs = (missedGroupMs: number): number => 1.6 * missedGroupMs;

/** A deputy needs twelve polls to measure a cache's load as well as its owner did. */
export const measuringMs = ({ intervalMs }: VerdictRules): number => 12 * intervalMs;

/** A cache keeps its state for this long while this host has no route to it. */
export const noRouteMs = ({ intervalMs }: VerdictRules): number => 10 * intervalMs;

/** A response to a poll that began this shortly before a cache fell silent still shows that the network works. */
export const networkToleranceMs = (timeoutMs: number): number => timeoutMs / 8;
