import type { CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/time.ts';
import type { MovedCaches } from '../../peers/moved-caches.ts';
import type { PeerAnswer } from '../../peers/peer-answer.ts';
import type { ObservedCache } from '../verdicts/address.ts';
import type { Verdicts } from '../verdicts/knowledge.ts';
import { byName, type Observed } from '../verdicts/messages.ts';
import { OlderVerdicts, olderMonitor } from './older-verdicts.ts';

export interface OlderMonitorsOptions {
  readonly verdicts: Verdicts;
  readonly moved: MovedCaches;
  /** A developer's monitor requests the whole CDN, because the others may run in legacy mode. */
  readonly isDeveloperMonitor?: boolean;
  /** A monotonic clock; for tests. */
  readonly now?: () => number;
}

/** The adapter for monitors that send no reports: Go monitors and monitors in legacy mode. */
export class OlderMonitors {
  readonly reader: OlderVerdicts;
  readonly #options: OlderMonitorsOptions;

  constructor(options: OlderMonitorsOptions) {
    this.#options = options;
    this.reader = new OlderVerdicts(options.verdicts.known);
  }

  /** Returns the path at which a member of another group has its verdicts. */
  verdictsPath(member: MonitorName): string {
    if (this.#options.isDeveloperMonitor) return '/publish/CrStates';
    const { isInLegacyMode } = this.#options.verdicts.known.roster.member(member);
    // In legacy mode, `?local` includes what the monitor has read from its peers, and so from this one.
    return `/publish/CrStates?${isInLegacyMode ? 'raw' : 'local'}`;
  }

  /** Takes the answer of a member of another group. Returns the caches in it. */
  receiveGroup(
    group: GroupName,
    member: MonitorName,
    answer: PeerAnswer,
    sentMs: number,
  ): Iterable<CacheName> {
    const { verdicts, moved, isDeveloperMonitor, now = monotonicNow } = this.#options;
    const caches = moved.fitted(answer.caches);
    const isCovered = (some: readonly ObservedCache[]): boolean =>
      some.some(({ name }) => answer.caches.has(name));
    // Only a monitor in legacy mode answers for every cachegroup.
    const isLegacy = !isDeveloperMonitor && [...verdicts.known.caches.byCachegroup.values()].every(isCovered);
    verdicts.run({ kind: 'mode', member, isInLegacyMode: isLegacy });
    verdicts.run({ kind: 'responded', group, sentMs, arrivedMs: now() });
    this.receive(group, isLegacy ? member : '', caches, sentMs);
    return caches.keys();
  }

  /** Takes the verdicts of one monitor, or with an empty name those of a whole group. They date from the request. */
  receive(group: GroupName, name: string, answer: PeerAnswer['caches'], atMs: number): void {
    const { verdicts } = this.#options;
    const observer = olderMonitor(group, name);
    const monitors = group === verdicts.known.self.group ? [observer] : [observer, olderMonitor(group)];
    verdicts.run({ kind: 'heard', monitors, timeMs: atMs });
    const observations: Observed[] = [];
    for (const [cacheName, { lastPollMs, endpoint: _, ...verdict }] of answer) {
      const cache = verdicts.known.caches.get(cacheName);
      if (cache === undefined) continue;
      observations.push(
        ...this.reader.readVerdict(cache, { observer, verdict, lastPollMs, atMs }).map(byName),
      );
    }
    verdicts.run({ kind: 'observed', observations });
  }
}
