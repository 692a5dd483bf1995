import type { CacheName, CdnName, GroupName, MonitorName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import type { Snapshot } from '../../common/traffic-ops/monitoring.ts';
import type { Work } from '../../common/work.ts';
import type { Settings } from '../config/settings.ts';
import type { Assignment } from '../groups/assignment-in-force.ts';
import { Duties } from '../groups/duties.ts';
import { type GroupsView, groupsView } from '../groups/groups-view.ts';
import type { MemberSign } from '../groups/member-liveness.ts';
import { PollProgress } from '../groups/poll-progress.ts';
import { groupsByCachegroup } from '../groups/responsibility.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { IsolationDetector } from '../health/isolation-detector.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import type { MemberReport } from '../kube/member-report.ts';
import type { PeerStates, PolledPeer } from '../peers/peer-states.ts';
import type { PeerContact } from '../peers/since.ts';
import type { PeerPollOptions } from '../poll/peer-loop.ts';
import { crStatesUrl, type PeerPlan } from '../poll/peer-targets.ts';
import type { PollingParameters } from '../poll/polling-parameters.ts';
import { type AssignmentChoice, assignmentInSteps, assignmentWarnings } from './assignment-choice.ts';
import { AssignmentSources } from './assignment-sources.ts';
import { GroupAsking } from './group-asking.ts';
import { OpinionAsking } from './opinion-asking.ts';
import type { SecondOpinions } from './second-opinions.ts';

export interface DistributedOptions {
  readonly self: MonitorName;
  readonly settings: () => Settings;
  readonly userAgent: string;
  /** Start of the process, ms since the epoch. */
  readonly startedMs: number;
  /** Why routers should not be sent here; null: they should. */
  readonly notReadyBecause: () => string | null;
  /** Why this monitor cannot follow Traffic Ops; null: it can, or the problem is new. */
  readonly trafficOpsProblem: () => string | null;
  readonly log: Log;
  readonly onError: (message: string) => void;
  /** A fault of this program in taking in an answer. */
  readonly onFault: (error: unknown) => void;
  readonly onEvent: (event: AvailabilityEvent) => void;
  readonly states: CacheStates;
  /** Whether the states do not follow the assignment in use yet. */
  readonly isApplying: () => boolean;
  readonly contact: IsolationDetector;
  /** The other members of the own group, and what they say. */
  readonly members: PeerStates<MonitorName>;
  /** The snapshot is to be applied again: another assignment is in force. */
  readonly onAssignment: () => void;
  /** This monitor polls other caches than before, under the same assignment. */
  readonly onDuties: () => void;
}

/** How often to check for silent groups and for handovers that have timed out. */
const PASS_EVERY_MS = 1000;

/** At most this many caches that nobody takes are named in the log. */
const NAMED = 5;

/**
 * Distributed mode: who polls what, and which monitors to ask, by the snapshot's Traffic Monitors or by
 * assignment documents; and what other groups report. Reference 7.5 to 7.7; docs/distributed.md.
 */
export class DistributedPolling {
  readonly sources: AssignmentSources;
  readonly duties: Duties;
  readonly #options: DistributedOptions;
  readonly #groups: GroupAsking;
  readonly #opinionAsking: OpinionAsking;
  readonly #progress = new PollProgress();
  #timer: NodeJS.Timeout | null = null;
  #cdn: CdnName | null = null;
  #assignment: Assignment | null = null;
  #warnings: readonly string[] = [];

  constructor(options: DistributedOptions) {
    this.#options = options;
    const { self, states, members, userAgent, startedMs, log, contact, onError, onEvent, onFault } = options;
    this.#groups = new GroupAsking({
      userAgent,
      self,
      contact,
      isDevelopers: options.settings().monitor.developerCaches.length > 0,
      log,
      onEvent,
      onAnswer: (name, caches, timeMs) => {
        if (this.duties.heard({ kind: 'group', name }, caches, timeMs)) options.onDuties();
      },
      onFault,
    });
    this.#opinionAsking = new OpinionAsking({
      userAgent,
      isAnswering: (member) => this.#groups.isAnswering(member),
    });
    this.duties = new Duties({ self, states, speakers: { members, groups: this.#groups.states } });
    this.sources = new AssignmentSources({
      self,
      userAgent,
      startedMs,
      log,
      onError,
      settings: () => options.settings().monitor,
      cdn: () => this.#cdn,
      onAccepted: () => {
        options.onAssignment();
        this.sources.reportNow();
      },
      report: () => this.#report(),
    });
  }

  /** Reads the configured sources and watches them. After a change of settings, call it again. */
  async follow(): Promise<void> {
    this.#timer ??= setInterval(() => {
      try {
        this.#pass();
      } catch (error) {
        this.#options.onFault(error);
      }
    }, PASS_EVERY_MS);
    await this.sources.follow();
  }

  async stop(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#groups.stop();
    await this.#opinionAsking.stop();
    await this.sources.stop();
  }

  /** The assignment in use; null: none yet. */
  get assignment(): Assignment | null {
    return this.#assignment;
  }

  /** The assignment to use with a snapshot. @throws AssignmentMissing; then everything stays as it is */
  *choose(snapshot: Snapshot): Work<AssignmentChoice> {
    this.#cdn = snapshot.cdn;
    const { self, settings } = this.#options;
    const choice = yield* assignmentInSteps(snapshot, this.sources, self, settings().monitor);
    yield* groupsByCachegroup(choice.assignment.document);
    return choice;
  }

  /** Works out what is polled here. */
  configure(
    { assignment, onlyCaches, warnings }: AssignmentChoice,
    subjects: readonly MonitoredCache[],
    { healthIntervalMs, statIntervalMs, peerIntervalMs }: PollingParameters,
    nowMs: number,
  ): void {
    const { self, contact, settings } = this.#options;
    const { monitor } = settings();
    this.#assignment = assignment;
    this.duties.configure(
      {
        assignment: assignment.document,
        onlyCaches,
        subjects,
        protocol: monitor.healthProtocol,
        // A developer's monitor polls only the chosen caches.
        groupFailoverMs: onlyCaches === null ? monitor.groupFailoverMs : 0,
        peerIntervalMs,
        // Two polls make a cache known; with the first turn that is up to three intervals.
        startPatienceMs: 4 * Math.max(healthIntervalMs, monitor.statPolling ? statIntervalMs : 0),
        handoverTimeoutMs: monitor.handoverTimeoutMs,
      },
      nowMs,
    );
    const others = assignment.document.groups.filter(
      ({ name, members }) => name !== assignment.document.group && members.length > 0,
    );
    // All caches that a developer's monitor polls may be down. So their failures always count, as in legacy
    // mode. It polls no other caches to check its network, and asks the running monitors for no extra polls.
    if (onlyCaches === null) {
      this.#opinionAsking.apply(assignment.document, monitor, healthIntervalMs);
      contact.configure(
        { otherGroups: others.length, pollIntervalMs: healthIntervalMs, peerIntervalMs },
        monotonicNow(),
      );
    }
    const { responsibility } = this.duties;
    if (responsibility !== null)
      this.#warnings = [
        ...warnings,
        ...assignmentWarnings(assignment.document, self, subjects, responsibility),
      ];
  }

  /** Caches of the snapshot that others poll. */
  get elsewhere(): ReadonlySet<CacheName> {
    return this.duties.elsewhere;
  }

  /** The other groups, and what they say. */
  get states(): PeerStates<GroupName> {
    return this.#groups.states;
  }

  /** How the last requests to a member of another group went; undefined: it was not asked yet. */
  memberContact(member: MonitorName): PeerContact | undefined {
    return this.#groups.memberContact(member);
  }

  /** What other groups see of the caches that this monitor cannot reach. */
  get opinions(): SecondOpinions {
    return this.#opinionAsking.opinions;
  }

  get refusals(): number {
    return this.sources.refusals;
  }

  get leaving(): number {
    return this.duties.leaving;
  }

  get silentGroups(): ReadonlySet<GroupName> {
    return this.duties.silentGroups;
  }

  /** Whether this monitor is cut off from the caches. Then it could not stand in for others. */
  get isCutOff(): boolean {
    return this.#options.contact.lostBecause(monotonicNow()) !== null;
  }

  /** Whether this monitor has polled the cache itself, and often enough: what `?raw` shows. */
  isOwnWord(cache: CacheName): boolean {
    const state = this.#options.states.get(cache);
    return state?.isDirect === true && state.polled;
  }

  /** Whether this is a cache of the own group with a verdict: what `?local` shows. */
  isGroupsWord(cache: CacheName): boolean {
    return this.duties.isGroupsWord(cache);
  }

  /** The group that has to poll a cache; null: the cache is not known. */
  groupOf(cache: CacheName): GroupName | null {
    const cachegroup = this.#options.states.get(cache)?.subject.server.cachegroup;
    if (cachegroup === undefined) return null;
    return this.duties.responsibility?.groupsOf(cachegroup)[0] ?? null;
  }

  /** The other members of the own group, to be polled for their verdicts. */
  get memberPlan(): PeerPlan {
    const { self } = this.#options;
    const peers = this.#ownMembers().flatMap(({ name, host, port }) => {
      const url = crStatesUrl(host, port, 'raw');
      return name === self || url === null ? [] : [{ peer: name, url }];
    });
    return { peers, warnings: this.#warnings };
  }

  /** Asks the other groups from now on. */
  askGroups(manner: PeerPollOptions): void {
    const document = this.#assignment?.document;
    this.#groups.apply(
      (document?.groups ?? []).filter(({ name }) => name !== document?.group),
      manner,
    );
  }

  /** Members of the own group changed their verdicts on these caches. Call it before combining them. */
  membersChanged(caches: readonly CacheName[], timeMs: number): void {
    this.duties.takeWords(caches, timeMs);
  }

  /** A member of the own group was polled. */
  memberPolled({ peer, endMs, outcome }: PolledPeer<MonitorName>): void {
    const isOther = !this.isCutOff && this.duties.memberPolled(peer, signOf(outcome), endMs);
    if (isOther) {
      const isLive = this.duties.liveness.isLive(peer);
      this.#options.log.info(
        `member ${peer} of this group ${isLive ? 'is back: it polls its share of the caches again' : 'is gone: the other members poll its share of the caches'}`,
      );
      this.#options.onDuties();
    }
  }

  /** A member of the own group has reported these caches. */
  memberReported(name: MonitorName, caches: readonly CacheName[], timeMs: number): void {
    if (this.duties.heard({ kind: 'member', name }, caches, timeMs)) this.#options.onDuties();
  }

  /** Who polls what, for people; null: nothing is known yet. */
  view(nowMs: number): { view: GroupsView; groupOf: (cache: CacheState) => GroupName | null } | null {
    if (this.#assignment === null) return null;
    const { liveness } = this.duties;
    const own = new Set(this.#ownMembers().map(({ name }) => name));
    const view = groupsView(
      this.#assignment,
      this.#options.self,
      {
        isLive: (name) => (own.has(name) ? liveness.isLive(name) : this.#groups.isAnswering(name)),
        lastSeenMs: (name) => (own.has(name) ? liveness.lastSeenMs(name) : this.#groups.memberHeardMs(name)),
        isReachable: (name) => this.#groups.states.get(name)?.isAvailable ?? false,
        lastHeardMs: (name) => this.#groups.heardMs(name),
      },
      this.sources.lastRefusal,
      nowMs,
    );
    return {
      view,
      groupOf: ({ subject }) => this.groupOf(subject.name),
    };
  }

  /** What this monitor reports to the operator; null: nothing, because it has no document. */
  #report(): MemberReport | null {
    const { inForce } = this.sources;
    if (inForce === null) return null;
    const { document } = inForce;
    const acted = this.#assignment?.document ?? null;
    const { states, isApplying, notReadyBecause, trafficOpsProblem } = this.#options;
    return {
      cdn: document.cdn,
      group: document.group,
      appliedRevision: acted?.revision ?? 0,
      ...this.#progress.look(
        document,
        acted?.revision === document.revision && !isApplying() ? states.sorted : null,
      ),
      notReadyBecause: notReadyBecause(),
      trafficOpsProblem: trafficOpsProblem(),
    };
  }

  #ownMembers() {
    const document = this.#assignment?.document;
    return document?.groups.find(({ name }) => name === document.group)?.members ?? [];
  }

  #pass(): void {
    const nowMs = Date.now();
    this.#groups.states.expire(monotonicNow(), nowMs);
    if (this.isCutOff) return;
    const before = this.duties.silentGroups;
    const { hasChanged, untaken } = this.duties.pass(nowMs);
    if (untaken.length > 0) {
      const names = untaken.slice(0, NAMED).join(', ');
      const more = untaken.length > NAMED ? ` and ${untaken.length - NAMED} more` : '';
      this.#options.log.warning(
        `this monitor still polls caches of another group, because that group does not report them: ${names}${more}; look at that group's monitors`,
      );
    }
    if (!hasChanged) return;
    for (const name of this.duties.silentGroups) {
      if (!before.has(name))
        this.#options.log.warning(
          `no monitor of group ${name} answers: this monitor polls its caches until one does`,
        );
    }
    this.#options.onDuties();
  }
}

const signOf = (outcome: PolledPeer<MonitorName>['outcome']): MemberSign =>
  outcome.kind === 'answer' ? 'answered' : outcome.isStarting === true ? 'starting' : 'failed';
