/** A cause as the web UI and `status` show it: the finding first, then who saw it. */

type Sighting = { readonly by: string; readonly problem: string | null };

/** Why the verdicts of another monitor or group are missing. */
export type Loss = 'silent' | 'not-ready' | 'unreadable' | 'unusable';

/** Routes serve this object as `cause`. `monitor/api/shared-schemas.ts` describes its members. */
export interface Explanation {
  readonly summary: string;
  readonly isProblem?: boolean | undefined;
  readonly sightings?: readonly Sighting[] | undefined;
  readonly keptBecause?: string | undefined;
  readonly isLastState?: boolean | undefined;
  readonly loss?: Loss | undefined;
  readonly move?:
    | { readonly from: string; readonly to: string; readonly why?: string | undefined }
    | undefined;
}

export const problem = (summary: string): Explanation => ({ summary, isProblem: true });

export const withNote = (inner: Explanation, note: string): Explanation => ({
  ...inner,
  summary: `${inner.summary}; ${note}`,
});

/** Words that stay true whether or not the cache answers, for statuses that decide by themselves. */
export function setTo(status: string, isAnswering: boolean): Explanation {
  if (status === 'ONLINE') return { summary: 'set to ONLINE, so it counts as available without polls' };
  const answers = isAnswering ? 'it answers polls' : 'it does not answer polls';
  const name = status === 'INVALIDCACHESTATUS' ? 'an invalid status' : status;
  return { summary: `set to ${name}; ${status === 'ADMIN_DOWN' ? answers : 'it is not polled'}` };
}

export const lastKnown = (last: Explanation, failing: readonly string[]): Explanation => ({
  ...last,
  summary: `the cache does not answer, seen by ${failing.join(', ')}; last known state: ${last.summary}`,
  sightings: failing.map((by) => ({ by, problem: 'no answer' })),
  isLastState: true,
});

/** @param answer from the group or monitor that reaches the cache, if one does */
export function seenBy(failing: readonly string[], error: string, answer?: Sighting): Explanation {
  const failure = `${error}, seen by ${failing.join(', ')}`;
  const sightings = [...failing.map((by) => ({ by, problem: error })), ...(answer ? [answer] : [])];
  // The finding of the group that has an answer is what takes the cache down.
  const summary = answer?.problem ? `${answer.problem}, seen by ${answer.by}; ${failure}` : failure;
  return { ...problem(summary), sightings };
}
