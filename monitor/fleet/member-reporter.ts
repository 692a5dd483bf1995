import type { CacheStates } from '../health/cache-states.ts';
import type { MemberReport } from './assignment/member-lease.ts';
import type { AssignmentSources } from './assignment/sources.ts';
import type { OwnReport } from './context.ts';
import { PollProgress } from './ownership/handover.ts';
import type { Sites } from './sites/sites.ts';
import { cacheReach } from './verdicts/cache-reach.ts';
import type { Verdicts } from './verdicts/knowledge.ts';

/** As in `DistributedMode`. */
interface Mode extends Pick<Verdicts, 'known'> {
  readonly sources: Pick<AssignmentSources, 'current'>;
}

/** Writes this monitor's report for the operator. */
export class MemberReporter {
  readonly #mode: Mode;
  readonly #states: Pick<CacheStates, 'get' | 'polledLocally' | 'isLocalComplete'>;
  readonly #sites: Pick<Sites, 'status'> | null;
  readonly #progress = new PollProgress();

  constructor(
    mode: Mode,
    states: Pick<CacheStates, 'get' | 'polledLocally' | 'isLocalComplete'>,
    sites: Pick<Sites, 'status'> | null,
  ) {
    this.#mode = mode;
    this.#states = states;
    this.#sites = sites;
  }

  /** Returns null if there is no assignment document yet. */
  report(appliedRevision: number | undefined, ownReport: () => OwnReport): MemberReport | null {
    const { sources, known } = this.#mode;
    const document = sources.current?.document;
    if (document === undefined) return null;
    const own = ownReport();
    const unpolled = this.#states.isLocalComplete ? [] : this.#states.polledLocally;
    return {
      cdn: document.cdn,
      group: document.group,
      appliedRevision: appliedRevision ?? 0,
      ...this.#progress.update(document, appliedRevision === document.revision ? unpolled : null),
      unreachable: known.unreachableCachegroups(),
      ...(this.#sites && { site: this.#sites.status(Date.now()) }),
      ...own,
      reach: { ...own.reach, caches: cacheReach(known, this.#states) },
    };
  }
}
