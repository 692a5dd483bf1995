/** Carries the verdicts of `/publish/CrStates?raw` in the reports between members, so that they need one exchange. */

import type { CacheName, MonitorName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import { DOWN, type Verdict } from '../../health/verdict.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import { NO_ANSWER, type PeerAnswer, type PeerVerdict } from '../../peers/peer-answer.ts';
import type { KnownToOthers } from '../verdicts/knowledge.ts';
import type { Layout } from '../verdicts/layout.ts';
import { toRuns } from '../verdicts/runs.ts';
import type { Report, ReportRequest } from './report-format.ts';
import { readVerdict } from './report-reader.ts';
import { verdictRow } from './report-writer.ts';

type Own = NonNullable<Report['own']>;

/** Writes this monitor's verdicts. A member gets them again only when one has changed. */
export class OwnVerdicts {
  readonly #known: Pick<KnownToOthers, 'caches' | 'wallMs'>;
  readonly #served: () => readonly CacheView[] | null;
  readonly #polls: Pick<CacheStates, 'lastPollMs'>;
  #revision = 0;
  #layout = '';
  #states: readonly CacheView[] = [];
  #verdicts: readonly (Verdict | null)[] = [];

  /**
   * @param served returns the caches of `?raw`, or null while that route answers 503. The same list again means
   *   that none has changed.
   */
  constructor(
    known: Pick<KnownToOthers, 'caches' | 'wallMs'>,
    served: () => readonly CacheView[] | null,
    polls: Pick<CacheStates, 'lastPollMs'>,
  ) {
    this.#polls = polls;
    this.#known = known;
    this.#served = served;
  }

  /** Returns null unless the request asks for them, and can read them. */
  write({ ownRevision, layout }: ReportRequest): Own | null {
    const { caches, wallMs } = this.#known;
    const states = ownRevision !== undefined && layout === caches.layout.hash ? this.#served() : null;
    if (states === null) return null;
    const isSame = (state: CacheView, at: number): boolean =>
      state === this.#states[at] && state.verdict === this.#verdicts[at];
    const hasChanged =
      states !== this.#states && (states.length !== this.#states.length || !states.every(isSame));
    this.#states = states;
    if (layout !== this.#layout || hasChanged) {
      // The clock keeps a restarted monitor from repeating a revision.
      this.#revision = Math.max(this.#revision + 1, wallMs);
      this.#layout = caches.layout.hash;
      this.#verdicts = states.map(({ verdict }) => verdict);
    }
    const lastPollMs = (states.length > 0 && Math.trunc(this.#polls.lastPollMs)) || null;
    const own = { revision: this.#revision, lastPollMs };
    return ownRevision === this.#revision ? own : { ...own, verdicts: this.#rows() };
  }

  #rows(): NonNullable<Own['verdicts']> {
    const { caches } = this.#known;
    const indexes = new Map<Verdict, number[]>();
    for (const { monitored, verdict } of this.#states) {
      const cache = caches.get(monitored.name);
      if (cache !== undefined) indexes.getOrInsertComputed(verdict ?? DOWN, () => []).push(cache.index);
    }
    return Array.from(indexes, ([verdict, some]) => [verdictRow(verdict), toRuns(some)]);
  }
}

/** Keeps the last verdicts of each other member. */
export class MemberVerdicts {
  readonly #last = new Map<MonitorName, Pick<PeerAnswer, 'caches'> & Pick<Own, 'revision'>>();

  revisionOf(member: MonitorName): number {
    return this.#last.get(member)?.revision ?? 0;
  }

  /** Returns what `?raw` would have answered, or null if the report does not say. Its runs must refer to `layout`. */
  read(member: MonitorName, { own }: Report, layout: Layout): PeerAnswer | null {
    if (own?.verdicts !== undefined) {
      const caches = new Map<CacheName, PeerVerdict>();
      for (const [row, runs] of own.verdicts) {
        const verdict = { ...readVerdict(row), lastPollMs: null };
        for (const { name } of layout.cachesIn(runs)) caches.set(name, verdict);
      }
      this.#last.set(member, { revision: own.revision, caches });
    }
    const last = this.#last.get(member);
    if (own === undefined || own.revision !== last?.revision) return null;
    return { ...NO_ANSWER, caches: last.caches, lastPollMs: own.lastPollMs };
  }

  keepOnly(members: ReadonlySet<string>): void {
    keepOnly(this.#last, members);
  }
}
