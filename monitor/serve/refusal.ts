/** The one definition of "answers routers". Routes, metrics, the web UI and other monitors all learn it from here. */

import type { Served } from './served.ts';

/** `not-ready`: the readiness gate is closed. */
export const REFUSAL_CODES = ['not-ready', 'no-quorum', 'cut-off'] as const;

export interface Refusal {
  readonly code: (typeof REFUSAL_CODES)[number];
  /** The body of the 503. */
  readonly reason: string;
}

export type RefusalSource = Pick<Served, 'gateClosedReason' | 'peering' | 'network'>;

/** Returns why `/publish/CrStates` returns 503 to routers, or null if the monitor answers them. */
export function refusalOf({ gateClosedReason, peering, network }: RefusalSource): Refusal | null {
  return (
    refusal('not-ready', gateClosedReason()) ??
    refusal('no-quorum', peering.quorumProblem()) ??
    refusal('cut-off', network.refusal)
  );
}

const refusal = (code: Refusal['code'], reason: string | null): Refusal | null =>
  reason === null ? null : { code, reason };
