import type { GroupName } from '../../../common/ids.ts';
import { MemberRotation } from '../group-poller.ts';
import type { World, WorldMonitor } from './world.ts';

/** As `GroupPoller` and `ChangeNotifications` space their early polls and events. */
export const SPACING_MS = 250;

const TIMEOUT_MS = 2000;

/** A monitor's polls of another group, or of one member of its own, with the timing of `GroupPoller`. */
export class SimulatedLink {
  readonly group: GroupName;
  readonly members: readonly string[];
  /** Null until the first poll has ended. */
  isFailing: boolean | null = null;
  readonly #cdn: World;
  readonly #from: WorldMonitor;
  readonly #rotation: MemberRotation;
  readonly #last = new Map<string, { readonly cursor: number; readonly relay: readonly string[] }>();
  #earlyMs = 0;
  #isWaiting = false;
  #announcer: string | null = null;

  constructor(cdn: World, from: WorldMonitor, group: GroupName, members: readonly string[]) {
    this.#cdn = cdn;
    this.#from = from;
    this.group = group;
    this.members = members;
    this.#rotation = new MemberRotation(members, Math.trunc(100 * cdn.random()));
    from.every(cdn.rules.peerIntervalMs, () => {
      for (const member of this.#rotation.next()) this.#poll(member, false);
    });
  }

  /** @param announcer the member that has announced a change, or null if this monitor wants news */
  pollEarly(announcer: string | null): void {
    if (announcer === null && !this.#rotation.hasHealthyMember) return;
    this.#announcer = announcer ?? this.#announcer;
    if (this.#isWaiting) return;
    const { nowMs } = this.#cdn.clock;
    if (nowMs >= this.#earlyMs + SPACING_MS) {
      this.#earlyMs = nowMs;
      const member = this.#rotation.startEarly(this.#announcer);
      if (member !== null) {
        this.#announcer = null;
        this.#poll(member, true);
        return;
      }
    }
    this.#isWaiting = true;
    this.#from.after(this.#earlyMs + SPACING_MS - nowMs, () => {
      this.#isWaiting = false;
      this.pollEarly(this.#announcer);
    });
  }

  #poll(member: string, isEarly: boolean): void {
    const [cdn, from] = [this.#cdn, this.#from];
    const sentMs = cdn.clock.nowMs;
    const roundTripMs = cdn.roundTripMs(from.group, this.group);
    const relay = from.unheardGroups();
    const last = this.#last.get(member);
    const isWhole = !isEarly || last === undefined || relay.some((group) => !last.relay.includes(group));
    const request = from.verdicts.request(this.group, { isWhole, cursor: last?.cursor ?? 0, relay });
    const fail = (afterMs: number): void => from.after(afterMs, () => this.#failed(member, isEarly));
    from.after(roundTripMs / 2, () => {
      const to = cdn.monitors.find(({ name }) => name === member);
      const report = to?.isAlive === true && cdn.canConnect(from, to) ? to.verdicts.report(request) : null;
      if (to?.isAlive !== true && cdn.deadMonitorsRefuse) return fail(roundTripMs / 2);
      if (to === undefined || report === null) return fail(TIMEOUT_MS + 1.5 * roundTripMs);
      const raw = this.group === from.group ? to.raw() : null;
      return from.after(roundTripMs / 2 + Math.round(10 * cdn.random()), () => {
        this.#rotation.succeeded(member);
        this.#last.set(member, { cursor: report.cursor, relay });
        this.isFailing = false;
        from.receive(this.group, report, sentMs);
        if (this.group === from.group) from.memberPolled(to.name, raw ?? 'starting');
      });
    });
  }

  #failed(member: string, isEarly: boolean): void {
    const substitute = this.#rotation.failed(member);
    const wasFailing = this.isFailing;
    if (!this.#rotation.hasHealthyMember) this.isFailing = true;
    if (this.group === this.#from.group) this.#from.memberPolled(member, 'failed');
    if (this.isFailing !== wasFailing) this.#from.pollMonitors();
    if (substitute !== null) this.#poll(substitute, isEarly);
  }
}
