import type { CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { stableHash } from '../../../common/strings.ts';
import { monotonicNow } from '../../../common/time.ts';
import { type RemotePollResult, secondOpinion } from '../../api/monitor-routes.ts';
import { SECOND_OPINION_ROUTE } from '../../api/paths.ts';
import { readCopy } from '../../api/reader.ts';
import { readJsonObject } from '../../parse/json-value.ts';
import type { OtherSnapshots } from '../../peers/other-snapshots.ts';
import { DeadlineError } from '../../poll/fetch-failure.ts';
import type { Links, Member } from '../links/links.ts';
import { isUnknownRoute } from '../links/monitor-client.ts';
import { REQUEST_MS } from '../verdicts/timing.ts';

export interface OpinionClientOptions {
  readonly links: Links;
  readonly snapshots?: OtherSnapshots;
}

/** A monitor that was late is asked last for this long. */
const LATE_MS = 60_000;

const MAX_BYTES = 65_536;

/** Asks older monitors of other groups to poll a cache. Go monitors and the first release cannot. */
export class OpinionClient {
  readonly #options: OpinionClientOptions;
  readonly #lateMs = new Map<MonitorName, number>();

  constructor(options: OpinionClientOptions) {
    this.#options = options;
  }

  /** Returns the groups that have a member to ask. */
  groups(): readonly GroupName[] {
    return this.#options.links.all.flatMap(({ group, kind }) =>
      kind === 'group' && this.#membersOf(group).length > 0 ? group : [],
    );
  }

  /** Tries the members of a group until one answers. Resolves to null if none does. */
  async ask(
    group: GroupName,
    cache: CacheName,
    family: Family,
    timeoutMs: number,
  ): Promise<RemotePollResult | null> {
    const { client, missing } = this.#options.links;
    const knowsAddress = ({ name }: Member): boolean =>
      this.#options.snapshots?.namesOf(name)?.(cache) !== null;
    const members = this.#membersOf(group).filter(knowsAddress);
    // The same member comes first for a cache each time, because it measures bandwidth from one poll to the next.
    const first = stableHash(cache) % Math.max(1, members.length);
    const endMs = monotonicNow() + timeoutMs + REQUEST_MS;
    const isLate = ({ name }: Member): number =>
      Number(monotonicNow() - (this.#lateMs.get(name) ?? Number.NEGATIVE_INFINITY) < LATE_MS);
    const inTurn = [...members.slice(first), ...members.slice(0, first)].sort(
      (a, b) => isLate(a) - isLate(b),
    );
    for (const { name, url } of inTurn) {
      try {
        const limits = { timeoutMs: endMs - monotonicNow(), maxBytes: MAX_BYTES };
        const query = `cache=${encodeURIComponent(cache)}&family=${family}&timeoutMs=${timeoutMs}`;
        const text = await client.text(`${url}${SECOND_OPINION_ROUTE}?${query}`, limits);
        return readCopy(secondOpinion, readJsonObject(text));
      } catch (error) {
        if (error instanceof DeadlineError) {
          keepOnly(this.#lateMs, { has: (one) => this.#options.links.urlOf(one) !== null });
          this.#lateMs.set(name, monotonicNow());
          break;
        }
        if (isUnknownRoute(error)) missing.refused(url, SECOND_OPINION_ROUTE);
      }
    }
    return null;
  }

  #membersOf(group: GroupName): readonly Member[] {
    const { links } = this.#options;
    const link = links.all.find(({ name }) => name === group);
    return (
      link?.members.filter(
        ({ name, url }) =>
          !links.sendsReports(name) &&
          link.rotation.isAnswering(name) &&
          !links.missing.isPaused(url, SECOND_OPINION_ROUTE),
      ) ?? []
    );
  }
}
