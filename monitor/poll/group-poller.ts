import type { GroupName, MonitorName } from '../../common/ids.ts';
import { stableHash } from '../../common/stable-hash.ts';
import { EarlyTurns, earlySpacingMs } from './early-turns.ts';
import type { FetchOutcome } from './exchange.ts';
import { MemberTurns } from './member-turns.ts';
import type { PeerConnection } from './peer-connection.ts';
import { connectPeer, type Listen, PeerLoop, type PeerPollOptions } from './peer-loop.ts';

/** Another group, and the URLs of its members. */
export interface AskedGroup {
  readonly name: GroupName;
  readonly members: readonly { readonly name: MonitorName; readonly url: string }[];
}

/** The outcome of one request to a member of another group. */
export interface GroupAnswer {
  readonly group: GroupName;
  readonly member: MonitorName;
  readonly url: string;
  /** ms since the epoch. */
  readonly endMs: number;
  readonly durationMs: number;
  readonly outcome: FetchOutcome;
  /** After a failure: no other member is expected to answer, so the group cannot be reached. */
  readonly isGroupSilent: boolean;
}

export interface GroupPollerOptions {
  readonly userAgent: string;
  /** Gives two monitors different times for their turns. */
  readonly seed: string;
  readonly onAnswer: (answer: GroupAnswer) => void;
  /** Listens for news of a member, which is then asked before its turn; absent: no listening. */
  readonly listen?: Listen;
}

interface Asked {
  readonly group: AskedGroup;
  readonly manner: PeerPollOptions;
  readonly turns: MemberTurns;
  readonly connections: Map<string, PeerConnection>;
  isClosed: boolean;
  close(): void;
}

/** A member is asked once in as many intervals as its group has members. Ten members are many. */
const KEPT_INTERVALS = 20;

/** Asks one member of each other group once an interval, in turn: reference 7.7. If it fails, another one. */
export class GroupPoller {
  readonly #options: GroupPollerOptions;
  readonly #loop: PeerLoop<Asked>;

  constructor(options: GroupPollerOptions) {
    this.#options = options;
    this.#loop = new PeerLoop({ seed: options.seed, onTurn: (asked) => this.#takeTurn(asked) });
  }

  /** Asks these groups from now on. Groups that did not change keep their connections and their turns. */
  apply(groups: readonly AskedGroup[], manner: PeerPollOptions): void {
    this.#loop.apply(
      groups
        .filter(({ members }) => members.length > 0)
        .map((group) => ({
          name: group.name,
          key: JSON.stringify(group),
          begin: () => this.#begin(group, manner),
        })),
      manner,
    );
  }

  /** Whether the last request to this member was answered, or none was sent yet. */
  isAnswering(member: MonitorName): boolean {
    return this.#loop.members.some(({ turns }) => turns.isAnswering(member));
  }

  stop(): void {
    this.#loop.stop();
  }

  #begin(group: AskedGroup, manner: PeerPollOptions): Asked {
    const names = group.members.map(({ name }) => name);
    const turns = new MemberTurns(names, stableHash(`${this.#options.seed} ${group.name}`));
    const connections = new Map<string, PeerConnection>();
    // Each member reports the verdicts of its whole group, so the one that sent news last is the most up to
    // date.
    let speaker = names[0] ?? '';
    const spacingMs = () => earlySpacingMs(manner.intervalMs, this.#loop.members.length);
    const early = new EarlyTurns(spacingMs, () => {
      const isFree = turns.takeEarly(speaker);
      if (isFree) this.#ask(asked, speaker);
      return isFree;
    });
    const lines = group.members.map(({ name, url }) =>
      this.#options.listen?.(url, () => {
        speaker = name;
        early.hear();
      }),
    );
    const asked: Asked = {
      group,
      manner,
      turns,
      connections,
      isClosed: false,
      close() {
        this.isClosed = true;
        early.close();
        for (const line of lines) line?.close();
        for (const connection of connections.values()) connection.close();
      },
    };
    return asked;
  }

  #takeTurn(asked: Asked): void {
    for (const member of asked.turns.take()) this.#ask(asked, member);
  }

  #ask(asked: Asked, memberName: string): void {
    const member = asked.group.members.find(({ name }) => name === memberName);
    if (member === undefined || asked.isClosed) return;
    const connection = asked.connections.get(memberName) ?? this.#connect(member.url, asked.manner);
    asked.connections.set(memberName, connection);
    const startMs = performance.now();
    connection.fetch((outcome) => {
      const { group, turns } = asked;
      const instead = outcome.kind === 'answer' ? null : turns.failed(memberName);
      if (outcome.kind === 'answer') turns.answered(memberName);
      this.#options.onAnswer({
        group: group.name,
        member: member.name,
        url: member.url,
        endMs: Date.now(),
        durationMs: performance.now() - startMs,
        outcome,
        isGroupSilent: !turns.isHopeful,
      });
      if (instead !== null) this.#ask(asked, instead);
    });
  }

  #connect(url: string, manner: PeerPollOptions): PeerConnection {
    return connectPeer(url, this.#options.userAgent, manner, KEPT_INTERVALS);
  }
}
