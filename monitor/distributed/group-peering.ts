import type { AssignedGroup } from '../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import { type Log, LogThrottle } from '../../common/log.ts';
import { keepOnly } from '../../common/maps.ts';
import { monotonicNow } from '../../common/time.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import { DISTRIBUTED_PEERS, type PeerContact, PeerStates, sinceAfter } from '../peers/peer-states.ts';
import { parsePeerPoll } from '../pipeline/parse-peer-poll.ts';
import { changeListeners } from '../poll/change-listener.ts';
import type { PeerPollOptions } from '../poll/peer-poller.ts';
import { crStatesUrl } from '../poll/peer-targets.ts';
import { GroupPoller, type GroupResult } from './group-poller.ts';
import type { IsolationDetector } from './reachability/isolation-detector.ts';

export interface GroupPeeringOptions {
  readonly userAgent: string;
  readonly self: MonitorName;
  readonly isolation: IsolationDetector;
  /**
   * A developer's monitor requests the whole CDN, because the others may run in legacy mode. It does not
   * listen for change notifications, to keep their load low.
   */
  readonly isDeveloperMonitor?: boolean;
  /** The log for warnings while no running monitor answers a developer's monitor. */
  readonly log?: Log;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** Called with the caches in a group's answer, after `states` has recorded it. */
  readonly onAnswer: (group: GroupName, caches: Iterable<CacheName>, timeMs: number) => void;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

/** Polls members of the other groups, and keeps what each group reports. */
export class GroupPeering {
  readonly states: PeerStates<GroupName>;
  readonly #options: GroupPeeringOptions;
  readonly #poller: GroupPoller;
  /** Allows one warning per reason until a monitor answers. */
  readonly #throttle = new LogThrottle(Number.POSITIVE_INFINITY);
  /** The last answers of groups and their members, in ms since the epoch. */
  readonly #lastAnswerMs = { groups: new Map<GroupName, number>(), members: new Map<MonitorName, number>() };
  readonly #contacts = new Map<MonitorName, PeerContact>();

  constructor(options: GroupPeeringOptions) {
    this.#options = options;
    this.states = new PeerStates(DISTRIBUTED_PEERS, options.onEvent);
    this.#poller = new GroupPoller({
      userAgent: options.userAgent,
      seed: `${options.self} groups`,
      ...(options.isDeveloperMonitor === true ? {} : { listen: changeListeners(options.userAgent) }),
      onResult: (result) => {
        try {
          this.#record(result);
        } catch (error) {
          // One group's answer must not stop the polls of the others.
          options.onFault(error);
        }
      },
    });
  }

  /** Polls these groups from now on. */
  apply(groups: readonly AssignedGroup[], options: PeerPollOptions): void {
    this.states.apply(
      groups.map(({ name }) => name),
      2 * (options.intervalMs + options.timeoutMs),
    );
    const names = new Set<string>(
      groups.flatMap(({ name, members }) => [name, ...members.map((one) => one.name)]),
    );
    keepOnly(this.#lastAnswerMs.groups, names);
    keepOnly(this.#lastAnswerMs.members, names);
    keepOnly(this.#contacts, names);
    const view = this.#options.isDeveloperMonitor === true ? 'all' : 'local';
    const asked = groups.map(({ name, members }) => ({
      name,
      members: members.flatMap((member) => {
        const url = crStatesUrl(member.host, member.port, view);
        return url === null ? [] : [{ name: member.name, url }];
      }),
    }));
    this.#poller.apply(asked, options);
  }

  /** Returns true if a member answered its last request, or has had none yet. */
  isAnswering(member: MonitorName): boolean {
    return this.#poller.isAnswering(member);
  }

  /** Returns the time of a member's last answer in ms since the epoch, or null if there was none. */
  memberLastAnswerMs(member: MonitorName): number | null {
    return this.#lastAnswerMs.members.get(member) ?? null;
  }

  /** Returns the result of the last request to a member, if there was one. */
  memberContact(member: MonitorName): PeerContact | undefined {
    return this.#contacts.get(member);
  }

  /** Returns the time of a group's last answer in ms since the epoch, or null if there was none. */
  lastAnswerMs(group: GroupName): number | null {
    return this.#lastAnswerMs.groups.get(group) ?? null;
  }

  stop(): void {
    this.#poller.stop();
  }

  #record({ group, member, url, endMs, durationMs, outcome, isGroupUnreachable }: GroupResult): void {
    const polled = parsePeerPoll(group, url, { endMs, monotonicMs: monotonicNow(), outcome });
    const caches = polled.outcome.kind === 'answer' ? polled.outcome.answer.caches : null;
    const { isolation, onAnswer } = this.#options;
    isolation.recordGroupRequest({ group, durationMs, isAnswered: caches !== null });
    this.#noteContact(member, polled.outcome.kind === 'error' ? polled.outcome.reason : null, endMs);
    if (outcome.kind === 'answer' && caches === null) this.#poller.reconnect(group, member);
    // One failed member does not make its group unreachable while there is another member to try.
    if (outcome.kind === 'failure' && !isGroupUnreachable) return;
    // An unreadable answer does not either. The last answer of another member counts until it expires.
    if (outcome.kind === 'answer' && caches === null && this.states.get(group)?.isAvailable === true) return;
    this.states.record(polled);
    if (polled.outcome.kind === 'error') {
      const reason = outcome.kind === 'failure' ? outcome.failure.text : polled.outcome.reason;
      this.#logSilence(group, member, reason, endMs);
    }
    if (caches === null) return;
    if (this.#throttle.reset(group))
      this.#options.log?.info(`monitor ${member} reports the caches that are not in developer_caches`);
    this.#lastAnswerMs.members.set(member, endMs);
    this.#lastAnswerMs.groups.set(group, endMs);
    onAnswer(group, caches.keys(), endMs);
  }

  #noteContact(member: MonitorName, error: string | null, timeMs: number): void {
    const before = this.#contacts.get(member);
    const hasChanged = (before?.error === null) !== (error === null);
    this.#contacts.set(member, { error, since: sinceAfter(before?.since ?? null, hasChanged, timeMs) });
  }

  #logSilence(group: GroupName, member: MonitorName, reason: string, nowMs: number): void {
    const { isDeveloperMonitor: isDevelopers = false, log } = this.#options;
    if (!isDevelopers || !this.#throttle.shouldLog(group, `${member} ${reason}`, nowMs)) return;
    log?.warning(
      `monitor ${member} does not report the caches that are not in developer_caches: ${reason}; their last verdicts stay in use; set developer_monitor to a monitor that this machine can reach, or correct the network`,
    );
  }
}
