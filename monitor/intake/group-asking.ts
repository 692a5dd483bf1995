import type { AssignedGroup } from '../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import { LogThrottle } from '../../common/log-throttle.ts';
import { keepOnly } from '../../common/maps.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import { inBatches, type Work } from '../../common/work.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { IsolationDetector } from '../health/isolation-detector.ts';
import { DISTRIBUTED_PEERS, PeerStates } from '../peers/peer-states.ts';
import { type PeerContact, sinceAfter } from '../peers/since.ts';
import { type GroupAnswer, GroupPoller } from '../poll/group-poller.ts';
import { newsLines } from '../poll/news-line.ts';
import type { PeerPollOptions } from '../poll/peer-loop.ts';
import { crStatesUrl } from '../poll/peer-targets.ts';
import { PeerAnswers } from './peer-answers.ts';
import { polledPeerInSteps } from './polled-peer.ts';

export interface GroupAskingOptions {
  readonly userAgent: string;
  readonly self: MonitorName;
  readonly contact: IsolationDetector;
  /**
   * A developer's monitor asks for the whole CDN, because the others may work in legacy mode. It does not
   * listen for news: it must cost them as little as possible. Absent: false.
   */
  readonly isDevelopers?: boolean;
  /** Gets a warning while no running monitor answers a developer's monitor. */
  readonly log?: Log;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** A group has answered, and its states are taken in; called with some of its caches at a time. @param timeMs since the epoch */
  readonly onAnswer: (group: GroupName, caches: readonly CacheName[], timeMs: number) => void;
  /** A fault of this program in taking in an answer. */
  readonly onFault: (error: unknown) => void;
}

/** poll → peers: asks members of the other groups, and keeps what each group reports. */
export class GroupAsking {
  readonly states: PeerStates<GroupName>;
  readonly #options: GroupAskingOptions;
  readonly #poller: GroupPoller;
  readonly #answers: PeerAnswers;
  /** One warning for each reason, until a monitor answers. */
  readonly #notices = new LogThrottle(Number.POSITIVE_INFINITY);
  /** When groups and their members answered last, ms since the epoch. */
  readonly #heardMs = { groups: new Map<GroupName, number>(), members: new Map<MonitorName, number>() };
  readonly #contacts = new Map<MonitorName, PeerContact>();
  /** When the result arrived that was taken in last, by the steady clock. */
  readonly #takenMs = new Map<GroupName, number>();

  constructor(options: GroupAskingOptions) {
    this.#options = options;
    this.#answers = new PeerAnswers(options.onFault);
    this.states = new PeerStates(DISTRIBUTED_PEERS, options.onEvent);
    this.#poller = new GroupPoller({
      userAgent: options.userAgent,
      seed: `${options.self} groups`,
      ...(options.isDevelopers === true ? {} : { listen: newsLines(options.userAgent) }),
      onAnswer: (answer) => this.#answers.add(answer.member, this.#take(answer, monotonicNow())),
    });
  }

  /** Asks these groups from now on. */
  apply(groups: readonly AssignedGroup[], manner: PeerPollOptions): void {
    this.states.apply(
      groups.map(({ name }) => name),
      2 * (manner.intervalMs + manner.timeoutMs),
    );
    const names = new Set<string>(
      groups.flatMap(({ name, members }) => [name, ...members.map((one) => one.name)]),
    );
    for (const times of [this.#takenMs, this.#heardMs.groups, this.#heardMs.members] as Map<string, number>[])
      keepOnly(times, names);
    keepOnly(this.#contacts, names);
    const view = this.#options.isDevelopers === true ? 'all' : 'local';
    const asked = groups.map(({ name, members }) => ({
      name,
      members: members.flatMap((member) => {
        const url = crStatesUrl(member.host, member.port, view);
        return url === null ? [] : [{ name: member.name, url }];
      }),
    }));
    this.#poller.apply(asked, manner);
  }

  /** Whether a member answered when it was asked last, or was not asked yet. */
  isAnswering(member: MonitorName): boolean {
    return this.#poller.isAnswering(member);
  }

  /** When a member answered last: ms since the epoch; null: it has not. */
  memberHeardMs(member: MonitorName): number | null {
    return this.#heardMs.members.get(member) ?? null;
  }

  /** How the last requests to a member went; undefined: it was not asked yet. */
  memberContact(member: MonitorName): PeerContact | undefined {
    return this.#contacts.get(member);
  }

  /** When any member of a group answered last: ms since the epoch; null: none has. */
  heardMs(group: GroupName): number | null {
    return this.#heardMs.groups.get(group) ?? null;
  }

  stop(): void {
    this.#poller.stop();
    this.#answers.stop();
  }

  *#take(
    { group, member, url, endMs, durationMs, outcome, isGroupSilent }: GroupAnswer,
    arrivedMs: number,
  ): Work {
    const polled = yield* polledPeerInSteps(group, url, { endMs, monotonicMs: arrivedMs, outcome });
    const compared = yield* this.states.compare(polled);
    const caches = polled.outcome.kind === 'answer' ? polled.outcome.answer.caches : null;
    const { contact, onAnswer } = this.#options;
    contact.groupAsked({ group, durationMs, isAnswered: caches !== null });
    this.#noteContact(member, polled.outcome.kind === 'error' ? polled.outcome.reason : null, endMs);
    // While another member can be asked, one that fails says nothing about its group.
    if (outcome.kind === 'failure' && !isGroupSilent) return;
    // Nor does one whose answer cannot be read: the last answer of another member counts until it is too old.
    if (outcome.kind === 'answer' && caches === null && this.states.get(group)?.isAvailable === true) return;
    // A later answer of another member was parsed first.
    if (arrivedMs < (this.#takenMs.get(group) ?? 0)) return;
    this.#takenMs.set(group, arrivedMs);
    this.states.record(polled, compared);
    if (polled.outcome.kind === 'error') {
      const reason = outcome.kind === 'failure' ? outcome.failure.text : polled.outcome.reason;
      this.#logSilence(group, member, reason, endMs);
    }
    if (caches === null) return;
    if (this.#notices.reset(group))
      this.#options.log?.info(`monitor ${member} reports the caches that are not in developer_caches`);
    this.#heardMs.members.set(member, endMs);
    this.#heardMs.groups.set(group, endMs);
    yield* inBatches(caches.keys(), (names) => onAnswer(group, names, endMs));
  }

  #noteContact(member: MonitorName, error: string | null, timeMs: number): void {
    const before = this.#contacts.get(member);
    const hasChanged = (before?.error === null) !== (error === null);
    this.#contacts.set(member, { error, since: sinceAfter(before?.since ?? null, hasChanged, timeMs) });
  }

  #logSilence(group: GroupName, member: MonitorName, reason: string, nowMs: number): void {
    const { isDevelopers = false, log } = this.#options;
    if (!isDevelopers || !this.#notices.shouldLog(group, `${member} ${reason}`, nowMs)) return;
    log?.warning(
      `monitor ${member} does not report the caches that are not in developer_caches: ${reason}; their last verdicts stay in use; set developer_monitor to a monitor that this machine can reach, or correct the network`,
    );
  }
}
