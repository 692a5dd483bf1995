import type { CacheName } from '../../../common/ids.ts';
import type { CountAnswering, Removal } from '../../../common/snapshot/guards/shrink-guard.ts';
import { findingsOf } from '../../health/findings.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { PeerState } from '../../peers/peer-states.ts';

/** Monitors that restart together get this long to hear each other, because a cache may answer only one of them. */
const FIRST_ANSWER_MS = 20_000;

/** The parts of a monitor that know the verdicts, and whether routers may have them. */
export interface VerdictSource {
  readonly combined: { get(cache: CacheName): { readonly decided: Verdict | null } | undefined };
  readonly peering: {
    readonly states: { readonly sorted: readonly Pick<PeerState<string>, 'lastSuccessMs' | 'since'>[] };
    notReadyReason(): string | null;
  };
  gateClosedReason(): string | null;
  fetchSnapshot(): void;
}

/** Tells the shrink guard which caches answer. It goes by the combined verdicts, so that all monitors decide alike. */
export class AnsweringCaches {
  readonly #source: VerdictSource;
  #isAwaited = false;

  constructor(source: VerdictSource) {
    this.#source = source;
  }

  /** A monitor that is starting or cut off cannot tell, or it would take every cache for dead. */
  count({ missing, kept }: Removal): ReturnType<CountAnswering> {
    const source = this.#source;
    this.#isAwaited = (source.gateClosedReason() ?? source.peering.notReadyReason()) !== null;
    if (this.#isAwaited) return null;
    const countOf = (caches: readonly CacheName[]): number =>
      caches.filter((cache) => answers(source.combined.get(cache)?.decided ?? null)).length;
    const counts = { missing: countOf(missing), kept: countOf(kept) };
    const hasDead = counts.missing < missing.length || counts.kept < kept.length;
    return hasDead && this.#awaitsPeer ? null : counts;
  }

  get #awaitsPeer(): boolean {
    return this.#source.peering.states.sorted.some(
      ({ lastSuccessMs, since }) =>
        lastSuccessMs === null && since && Math.abs(Date.now() - since.timeMs) < FIRST_ANSWER_MS,
    );
  }

  /** Call it when the readiness gate opens, so that a snapshot which waits for that is decided immediately. */
  gateOpened(): void {
    if (this.#isAwaited && this.#source.gateClosedReason() === null) this.#source.fetchSnapshot();
  }
}

/** An overloaded or held cache answers too, and one that has just been added may. */
function answers(verdict: Verdict | null): boolean {
  if (verdict === null || verdict.isAvailable) return true;
  const { overload, hold } = findingsOf(verdict.cause);
  return overload !== undefined || hold !== undefined;
}
