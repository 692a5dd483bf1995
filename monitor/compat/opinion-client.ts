import type { AssignedGroup } from '../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import { stableHash } from '../../common/strings.ts';
import { monotonicNow } from '../../common/time.ts';
import type { Family } from '../../common/traffic-ops/polling-protocols.ts';
import { MonitorClient } from '../distributed/monitor-client.ts';
import { isUnknownRoute } from '../distributed/report-client.ts';
import { monitorUrl } from '../poll/peer-targets.ts';
import { type RemotePollResult, readRemotePollResult, secondOpinionPath } from './opinion-format.ts';

export interface OpinionClientOptions {
  readonly userAgent: string;
  /** Returns true if a monitor sends no reports, and answered its last request. */
  readonly isOlder: (member: MonitorName) => boolean;
}

/** Go monitors and the first release lack the route. They are skipped for this long, and late ones are asked last. */
const REMEMBERED_MS = 60_000;

const MAX_CONNECTIONS = 200;

/** The time for the request, beyond the poll that it causes. */
const REQUEST_MS = 2000;

/** Asks older monitors of other groups to poll a cache. */
export class OpinionClient {
  readonly #options: OpinionClientOptions;
  readonly #client: MonitorClient;
  readonly #unsupportedMs = new Map<MonitorName, number>();
  readonly #lateMs = new Map<MonitorName, number>();
  #groups: readonly AssignedGroup[] = [];

  constructor(options: OpinionClientOptions) {
    this.#options = options;
    this.#client = new MonitorClient(options.userAgent, MAX_CONNECTIONS);
  }

  apply(otherGroups: readonly AssignedGroup[]): void {
    this.#groups = otherGroups;
  }

  /** Returns the groups that have a member to ask. */
  groups(): readonly GroupName[] {
    return this.#groups.filter((group) => this.#membersOf(group).length > 0).map(({ name }) => name);
  }

  /** Tries the members of a group until one answers. Resolves to null if none does. */
  async ask(
    group: GroupName,
    cache: CacheName,
    family: Family,
    timeoutMs: number,
  ): Promise<RemotePollResult | null> {
    const members = this.#membersOf(this.#groups.find(({ name }) => name === group));
    // The same member comes first for a cache each time, because it measures bandwidth from one poll to the next.
    const first = stableHash(cache) % Math.max(1, members.length);
    const signal = AbortSignal.timeout(timeoutMs + REQUEST_MS);
    const isLate = ({ name }: { name: MonitorName }): number => Number(isRecent(this.#lateMs, name));
    const inTurn = [...members.slice(first), ...members.slice(0, first)].sort(
      (a, b) => isLate(a) - isLate(b),
    );
    for (const { name, host, port } of inTurn) {
      try {
        const url = `${monitorUrl(host, port)}${secondOpinionPath(cache, family, timeoutMs)}`;
        return readRemotePollResult(await this.#client.text(url, signal));
      } catch (error) {
        if (signal.aborted) {
          this.#lateMs.set(name, monotonicNow());
          break;
        }
        if (isUnknownRoute(error)) this.#unsupportedMs.set(name, monotonicNow());
      }
    }
    return null;
  }

  stop(): Promise<void> {
    return this.#client.close();
  }

  #membersOf(group: AssignedGroup | undefined): AssignedGroup['members'] {
    return (
      group?.members.filter(
        ({ name }) => this.#options.isOlder(name) && !isRecent(this.#unsupportedMs, name),
      ) ?? []
    );
  }
}

const isRecent = (times: ReadonlyMap<MonitorName, number>, name: MonitorName): boolean =>
  monotonicNow() - (times.get(name) ?? Number.NEGATIVE_INFINITY) < REMEMBERED_MS;
