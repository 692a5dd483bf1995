import type { AssignmentDocument } from '../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import { stableHash } from '../../common/stable-hash.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { readSighting, type Sighting, sightingPath } from '../parse/sighting.ts';
import { MonitorClient, StatusError } from '../poll/monitor-request.ts';
import { monitorUrl } from '../poll/peer-targets.ts';
import type { Unreached } from './known-opinions.ts';
import { SecondOpinions } from './second-opinions.ts';

export interface OpinionAskingOptions {
  readonly userAgent: string;
  /** Whether a monitor answered when it was asked last. */
  readonly isAnswering: (member: MonitorName) => boolean;
}

interface Member {
  readonly name: MonitorName;
  readonly url: string;
}

/** Go Traffic Monitors and older versions of this one cannot answer. They are not asked for this long: ms. */
const UNABLE_MS = 60_000;

/** Share of the wait that the poll may take. The rest is for connecting to the other monitor, and the way back. */
const POLLING = 0.5;

/** A monitor that was too late is asked after the others of its group for this long: ms. */
const LATE_MS = 60_000;

/** Questions to one monitor at a time. With more, answers would come too late, so only urgent ones are sent. */
const MANY_AT_ONCE = 100;
const MOST_AT_ONCE = 500;

/** Has monitors of other groups poll the caches that this one cannot reach. */
export class OpinionAsking {
  readonly opinions = new SecondOpinions({ ask: (...question) => this.#ask(...question) });
  readonly #options: OpinionAskingOptions;
  readonly #client: MonitorClient;
  readonly #unableMs = new Map<MonitorName, number>();
  readonly #lateMs = new Map<MonitorName, number>();
  /** Questions that are under way, by monitor. */
  readonly #running = new Map<MonitorName, number>();
  #waitMs = 0;
  #members: ReadonlyMap<GroupName, readonly Member[]> = new Map();

  constructor(options: OpinionAskingOptions) {
    this.#options = options;
    this.#client = new MonitorClient(options.userAgent, MOST_AT_ONCE);
  }

  /** Asks the other groups of this assignment from now on; none with the pessimistic health protocol. */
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

  /** Asks one member. If it fails, another one. */
  async #ask(group: GroupName, { cache, family }: Unreached, isUrgent: boolean): Promise<Sighting | null> {
    const signal = AbortSignal.timeout(this.#waitMs);
    const path = sightingPath(cache, family, Math.ceil(POLLING * this.#waitMs));
    for (const { name, url } of this.#membersFor(group, cache)) {
      const running = this.#running.get(name) ?? 0;
      if (running >= (isUrgent ? MOST_AT_ONCE : MANY_AT_ONCE)) continue;
      this.#running.set(name, running + 1);
      try {
        return readSighting(await this.#client.text(`${url}${path}`, signal));
      } catch (error) {
        if (signal.aborted) {
          this.#lateMs.set(name, monotonicNow());
          return null;
        }
        if (error instanceof StatusError && error.status === 404) this.#unableMs.set(name, monotonicNow());
      } finally {
        this.#running.set(name, (this.#running.get(name) ?? 1) - 1);
      }
    }
    return null;
  }

  /** The same monitor is asked about a cache each time: it measures bandwidth from one poll to the next. */
  #membersFor(group: GroupName, cache: CacheName): readonly Member[] {
    const nowMs = monotonicNow();
    const isWithin = (ms: number, times: ReadonlyMap<MonitorName, number>, { name }: Member): boolean =>
      nowMs - (times.get(name) ?? Number.NEGATIVE_INFINITY) < ms;
    const able = (this.#members.get(group) ?? []).filter(
      (member) => this.#options.isAnswering(member.name) && !isWithin(UNABLE_MS, this.#unableMs, member),
    );
    const first = stableHash(cache) % Math.max(1, able.length);
    const inTurn = [...able.slice(first), ...able.slice(0, first)];
    const isLate = (member: Member): boolean => isWithin(LATE_MS, this.#lateMs, member);
    return [...inTurn.filter((member) => !isLate(member)), ...inTurn.filter(isLate)];
  }
}
