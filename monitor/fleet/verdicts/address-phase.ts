/**
 * What other monitors have to do about an address.
 *
 * ```text
 *                       nothing in doubt         a failure or a dispute
 * its pollers suffice   settled ───── doubt ───► disputed
 *                          │                        │
 *                          ▼ pollers-fail           ▼
 * deputies poll it      covered ───── doubt ───► suspect
 * ```
 */
export type AddressPhase =
  /** Its pollers agree, or their first report is not due yet. Every address begins here. */
  | 'settled'
  /** Its pollers disagree, or they fail while second opinions are off. Only they poll it. */
  | 'disputed'
  /** Its pollers fail or are silent, and no deputy has settled the doubt. A dead cache stays here. */
  | 'suspect'
  /** Its pollers fail or are silent, and deputies have an answer or have not polled it yet. */
  | 'covered';

export type AddressEvent = 'doubt' | 'agreement' | 'pollers-fail' | 'pollers-suffice';

const TRANSITIONS: Readonly<Record<AddressPhase, Partial<Record<AddressEvent, AddressPhase>>>> = {
  settled: { doubt: 'disputed', 'pollers-fail': 'covered' },
  disputed: { agreement: 'settled', 'pollers-fail': 'suspect' },
  suspect: { agreement: 'covered', 'pollers-suffice': 'disputed' },
  covered: { doubt: 'suspect', 'pollers-suffice': 'settled' },
};

export const phaseAfter = (phase: AddressPhase, event: AddressEvent): AddressPhase =>
  TRANSITIONS[phase][event] ?? phase;
