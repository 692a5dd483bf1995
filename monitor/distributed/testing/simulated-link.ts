import type { GroupName } from '../../../common/ids.ts';
import { MemberRotation } from '../group-poller.ts';
import type { Report } from '../verdicts/report-format.ts';
import type { World, WorldMonitor } from './world.ts';

/** As `GroupPoller` and `ChangeNotifications` space their early polls and events. */
export const SPACING_MS = 250;

const TIMEOUT_MS = 2000;

/** As in `SiteClient`. */
const SITE_ATTEMPTS = 3;

/** A monitor's polls of another group or site, or of one member of its own group, with the timing of `GroupPoller`. */
export class SimulatedLink {
  readonly group: GroupName;
  readonly members: readonly string[];
  /** Null until the first poll has ended. */
  isFailing: boolean | null = null;
  readonly #cdn: World;
  readonly #from: WorldMonitor;
  readonly #rotation: MemberRotation;
  readonly #last = new Map<string, { readonly report: Report; readonly relay: readonly string[] }>();
  /** For a site: the monitors that its balancer has chosen for the polls and for the notifications. */
  readonly #chosen: { polled: WorldMonitor | null; heard: WorldMonitor | null } | null;
  #earlyMs = 0;
  #isWaiting = false;
  #isTickDue = false;
  #announcer: string | null = null;

  constructor(cdn: World, from: WorldMonitor, group: GroupName, members: readonly string[], isSite = false) {
    this.#chosen = isSite ? { polled: null, heard: null } : null;
    this.#cdn = cdn;
    this.#from = from;
    this.group = group;
    this.members = members;
    this.#rotation = new MemberRotation(members, Math.trunc(100 * cdn.random()));
    from.every(cdn.rules.peerIntervalMs, () => this.#tick());
  }

  #tick(): void {
    const members = this.#rotation.next();
    this.#isTickDue = members.length === 0;
    for (const member of members) this.#poll(member, false);
  }

  /** Polls early if this link listens to the monitor that has announced a change. */
  hasChanged(member: string): void {
    if (this.members.includes(member)) this.pollEarly(member);
    else if (this.#chosen?.heard?.name === member) this.pollEarly(this.members[0] ?? null);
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
    const chosen = this.#chosen;
    const isLocal = chosen === null && cdn.groupsPerSite > 0;
    const handshakes = chosen?.polled === null ? 2 : 0;
    const roundTripMs = cdn.roundTripMs(from.group, isLocal ? from.group : this.group);
    const relay = from.unheardGroups();
    const last = this.#last.get(member);
    const isWhole = !isEarly || last === undefined || relay.some((group) => !last.relay.includes(group));
    const request = from.verdicts.request(
      this.group,
      { isWhole, cursor: last?.report.cursor ?? 0, relay },
      last?.report.site?.monitor,
    );
    const fail = (afterMs: number): void => from.after(afterMs, () => this.#failed(member, isEarly));
    from.after((handshakes + 0.5) * roundTripMs, () => {
      const to = chosen === null ? cdn.monitors.find(({ name }) => name === member) : this.#balance(chosen);
      const report = to?.isAlive === true && cdn.canConnect(from, to) ? to.verdicts.report(request) : null;
      if (to?.isAlive !== true && cdn.deadMonitorsRefuse) return fail(roundTripMs / 2);
      if (to === undefined || report === null) return fail(TIMEOUT_MS + 1.5 * roundTripMs);
      const raw = this.group === from.ownGroup ? to.raw() : null;
      return from.after(roundTripMs / 2 + Math.round(10 * cdn.random()), () => {
        this.#rotation.succeeded(member);
        this.#last.set(member, { report, relay });
        if (isEarly && this.#isTickDue) this.#tick();
        this.isFailing = false;
        from.receive(this.group, report, sentMs);
        if (this.group === from.ownGroup) from.memberPolled(to.name, raw ?? 'starting');
      });
    });
  }

  /** Keeps the connections that work, and opens the others to any monitor of the site. */
  #balance(chosen: { polled: WorldMonitor | null; heard: WorldMonitor | null }): WorldMonitor | undefined {
    const { monitors, random, deadMonitorsRefuse } = this.#cdn;
    const all = monitors.filter(({ group }) => group === this.group);
    const any = (): WorldMonitor | null => all[Math.trunc(random() * all.length)] ?? null;
    if (chosen.heard?.isAlive !== true) chosen.heard = any();
    chosen.polled ??= any();
    for (let attempt = 1; deadMonitorsRefuse && attempt < SITE_ATTEMPTS; attempt++)
      if (chosen.polled?.isAlive !== true) chosen.polled = any();
    return chosen.polled ?? undefined;
  }

  #failed(member: string, isEarly: boolean): void {
    if (this.#chosen !== null) this.#chosen.polled = null;
    const substitute = this.#rotation.failed(member);
    const wasFailing = this.isFailing;
    if (!this.#rotation.hasHealthyMember) this.isFailing = true;
    if (this.group === this.#from.ownGroup) this.#from.memberPolled(member, 'failed');
    if (this.isFailing !== wasFailing) this.#from.pollMonitors();
    if (substitute !== null) this.#poll(substitute, isEarly);
  }
}
