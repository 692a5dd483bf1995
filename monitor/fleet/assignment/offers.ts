import { type AssignmentDocument, succession } from '../../../common/assignment/document.ts';
import type { CdnName, MonitorName } from '../../../common/ids.ts';

import type { AssignmentSource, Refusal } from '../../peers/groups-view.ts';

/** The assignment document that this monitor uses. */
export interface Assignment {
  /** Its revision is 0 if it was computed from the snapshot. */
  readonly document: AssignmentDocument;
  readonly source: AssignmentSource;
}

/** The result of offering a document. */
export type OfferOutcome =
  | { readonly kind: 'accepted'; readonly assignment: Assignment }
  /** The document is the current one. */
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'refused'; readonly reason: string };

/** Keeps the acceptable assignment document with the highest revision, from any source. */
export class AssignmentOffers {
  readonly #self: MonitorName;
  #current: Assignment | null = null;
  #refusals = 0;
  #lastRefusal: Refusal | null = null;

  constructor(self: MonitorName) {
    this.#self = self;
  }

  /** @param cdn this monitor's CDN; while it is null, documents for any CDN are accepted */
  offer(
    document: AssignmentDocument,
    source: AssignmentSource,
    cdn: CdnName | null,
    nowMs: number,
  ): OfferOutcome {
    const accepted = this.#current?.document ?? null;
    // A document for another CDN may have been accepted before the CDN was known. It is never applied.
    const current = cdn === null || accepted?.cdn === cdn ? accepted : null;
    const problem = problemOf(document, cdn, current, this.#self);
    if (problem !== null) return this.refuse(source, problem, nowMs);
    this.#forget(source);
    // Both sources usually deliver the same document.
    if (succession(current, document) === 'same') return { kind: 'unchanged' };
    const assignment = { document, source };
    this.#current = assignment;
    return { kind: 'accepted', assignment };
  }

  /** Records that a source has no usable document. The current one stays in use. */
  refuse(source: AssignmentSource, reason: string, nowMs: number): OfferOutcome {
    this.#refusals++;
    this.#lastRefusal = { source, reason, timeMs: nowMs };
    return { kind: 'refused', reason };
  }

  /** The current document, or null if none was acceptable yet. */
  get current(): Assignment | null {
    return this.#current;
  }

  /** The number of documents refused so far. */
  get refusals(): number {
    return this.#refusals;
  }

  /** The last refusal, until the same source delivers an acceptable document. */
  get lastRefusal(): Refusal | null {
    return this.#lastRefusal;
  }

  #forget(source: AssignmentSource): void {
    if (this.#lastRefusal?.source === source) this.#lastRefusal = null;
  }
}

function problemOf(
  next: AssignmentDocument,
  cdn: CdnName | null,
  current: AssignmentDocument | null,
  self: MonitorName,
): string | null {
  if (cdn !== null && next.cdn !== cdn) return `it is for CDN "${next.cdn}", this monitor is in CDN "${cdn}"`;
  if (current === null) return null;
  // If only the new document names this monitor, the current one was meant for another group.
  const isCorrection = isMember(next, self) && !isMember(current, self);
  if (next.group !== current.group && !isCorrection)
    return `it is for group "${next.group}", this monitor is in group "${current.group}"`;
  switch (succession(current, next)) {
    case 'older':
      return `revision ${next.revision} is older than revision ${current.revision}, which is in force`;
    case 'conflict':
      return `revision ${next.revision} is in force with other content; a change needs a higher revision`;
    default:
      return null;
  }
}

/** Returns true if this monitor is a member of the group that a document is for. */
const isMember = ({ groups, group }: AssignmentDocument, self: MonitorName): boolean =>
  groups.some(({ name, members }) => name === group && members.some((member) => member.name === self));
