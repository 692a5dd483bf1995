import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import { stableHash } from '../../../common/strings.ts';
import { monotonicNow } from '../../../common/time.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import { monitorUrl } from '../../poll/peer-targets.ts';
import { MonitorClient, StatusError } from '../monitor-client.ts';
import { type RemotePollResult, readRemotePollResult, secondOpinionPath } from './opinion-format.ts';
import type { UnreachableCache } from './opinion-memory.ts';
import { SecondOpinions } from './second-opinions.ts';

export interface OpinionClientOptions {
  readonly userAgent: string;
  /** Returns true if a monitor answered its last request. */
  readonly isAnswering: (member: MonitorName) => boolean;
}

interface Member {
  readonly name: MonitorName;
  readonly url: string;
}

/** Go monitors and older versions of this one answer 404. They are then skipped for this long. */
const UNSUPPORTED_MS = 60_000;

/** The share of the wait that the poll may take. The rest is for the request to the other monitor. */
const POLL_SHARE = 0.5;

/** A monitor that answered too late is tried last in its group for this long. */
const LATE_MS = 60_000;

/** Limits on concurrent requests to one monitor. Above the first, only urgent requests are sent. */
const MAX_ROUTINE_REQUESTS = 100;
const MAX_REQUESTS = 500;

/** Sends the requests for second opinions to monitors of other groups. */
export class OpinionClient {
  readonly opinions = new SecondOpinions({ ask: (...request) => this.#ask(...request) });
  readonly #options: OpinionClientOptions;
  readonly #client: MonitorClient;
  readonly #unsupportedMs = new Map<MonitorName, number>();
  readonly #lateMs = new Map<MonitorName, number>();
  /** The number of requests in flight to each monitor. */
  readonly #running = new Map<MonitorName, number>();
  #waitMs = 0;
  #members: ReadonlyMap<GroupName, readonly Member[]> = new Map();

  constructor(options: OpinionClientOptions) {
    this.#options = options;
    this.#client = new MonitorClient(options.userAgent, MAX_REQUESTS);
  }

  /** Uses the other groups of this assignment from now on. The pessimistic health protocol uses none. */
  apply(
    { group: own, groups }: AssignmentDocument,
    { secondOpinionMs: waitMs, healthProtocol }: Pick<MonitorSettings, 'secondOpinionMs' | 'healthProtocol'>,
    pollIntervalMs: number,
  ): void {
    const isAsking = waitMs > 0 && healthProtocol === 'optimistic';
    this.#waitMs = waitMs;
    const others = isAsking ? groups.filter(({ name, members }) => name !== own && members.length > 0) : [];
    this.#members = new Map(
      others.map(({ name, members }) => [
        name,
        members.flatMap((member) => {
          const url = monitorUrl(member.host, member.port);
          return url === null ? [] : [{ name: member.name, url }];
        }),
      ]),
    );
    this.opinions.apply({ own, others: others.map(({ name }) => name), waitMs, pollIntervalMs });
  }

  async stop(): Promise<void> {
    this.opinions.stop();
    await this.#client.close();
  }

  /** Tries the members of a group until one answers. */
  async #ask(
    group: GroupName,
    { cache, family }: UnreachableCache,
    isUrgent: boolean,
  ): Promise<RemotePollResult | null> {
    const signal = AbortSignal.timeout(this.#waitMs);
    const path = secondOpinionPath(cache, family, Math.ceil(POLL_SHARE * this.#waitMs));
    for (const { name, url } of this.#membersFor(group, cache)) {
      const running = this.#running.get(name) ?? 0;
      if (running >= (isUrgent ? MAX_REQUESTS : MAX_ROUTINE_REQUESTS)) continue;
      this.#running.set(name, running + 1);
      try {
        return readRemotePollResult(await this.#client.text(`${url}${path}`, signal));
      } catch (error) {
        if (signal.aborted) {
          this.#lateMs.set(name, monotonicNow());
          return null;
        }
        if (error instanceof StatusError && error.status === 404)
          this.#unsupportedMs.set(name, monotonicNow());
      } finally {
        this.#running.set(name, (this.#running.get(name) ?? 1) - 1);
      }
    }
    return null;
  }

  /**
   * Prefers the same member for a cache each time, because it measures bandwidth from one poll to the next.
   */
  #membersFor(group: GroupName, cache: CacheName): readonly Member[] {
    const nowMs = monotonicNow();
    const isWithin = (ms: number, times: ReadonlyMap<MonitorName, number>, { name }: Member): boolean =>
      nowMs - (times.get(name) ?? Number.NEGATIVE_INFINITY) < ms;
    const usable = (this.#members.get(group) ?? []).filter(
      (member) =>
        this.#options.isAnswering(member.name) && !isWithin(UNSUPPORTED_MS, this.#unsupportedMs, member),
    );
    const first = stableHash(cache) % Math.max(1, usable.length);
    const inTurn = [...usable.slice(first), ...usable.slice(0, first)];
    const isLate = (member: Member): boolean => isWithin(LATE_MS, this.#lateMs, member);
    return [...inTurn.filter((member) => !isLate(member)), ...inTurn.filter(isLate)];
  }
}
