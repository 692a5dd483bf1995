/** See "When a monitor returns 503" in docs/internals/own-network.md. */

import type { GroupName } from '../../../common/ids.ts';
import type { ObservedCache } from './address.ts';
import { CatchUp } from './catch-up.ts';
import { isInService } from './live-cachegroups.ts';
import type { Effect } from './messages.ts';
import { isAnswer } from './observation.ts';
import type { OwnNetwork } from './own-network.ts';
import type { Records } from './records.ts';
import { HOP_MS, NEVER, REQUEST_MS } from './timing.ts';
import type { Uplink } from './uplink.ts';

type Known = Records & { readonly network: OwnNetwork; readonly uplink: Uplink; readonly effects: Effect[] };

/**
 * Finds out when a monitor cannot judge much of the CDN. It then refuses routers only if another monitor may know
 * more, because a 503 from all of them would hold back drains and the deaths that they do see. It stays ready.
 */
export class Blindness {
  /** Why routers get 503, or null if they get verdicts. */
  reason: string | null = null;
  /** Why silent cachegroups keep their last states, or null if the uplink works. */
  uplinkProblem: string | null = null;
  readonly #known: Known;
  readonly #catchUp = new CatchUp();
  /** The last time at which this monitor was not isolated. */
  #heardMs = NEVER;

  constructor(known: Known) {
    this.#known = known;
  }

  /** Updates both texts. `reason` stays until the last states have had their second opinions. */
  review(): void {
    const { caches, nowMs } = this.#known;
    this.#reviewUplink();
    const reason = this.#reviewIsolation() ?? (this.#lacksMajority() ? this.uplinkProblem : null);
    if (reason !== null) {
      this.reason = reason;
      this.#catchUp.restart(this.#known);
    } else if (!this.#catchUp.isRunning(caches, nowMs)) this.reason = null;
  }

  #reviewUplink(): void {
    const { caches, network, effects } = this.#known;
    const { length } = network.reviewUplink();
    const text = `this monitor seems cut off: nothing beyond its uplink answers, and ${length} of ${caches.byCachegroup.size} cachegroups are silent; they keep their last states; check the uplink, or set their caches to ADMIN_DOWN if they are gone`;
    if (length > 0 && this.uplinkProblem === null) effects.push({ kind: 'log', level: 'warning', text });
    if (length === 0 && this.uplinkProblem !== null)
      effects.push({ kind: 'log', level: 'info', text: 'this monitor no longer seems cut off' });
    this.uplinkProblem = length > 0 ? text : null;
  }

  #reviewIsolation(): string | null {
    const { caches, config, nowMs } = this.#known;
    if (!this.#isIsolated()) this.#heardMs = nowMs;
    // A monitor that has just lost all others gets the time to poll their caches itself.
    if (nowMs - this.#heardMs < REQUEST_MS) return null;
    const inService = [...caches.all].filter(isInService);
    const unknown = inService.filter(hasOnlyLastState).length;
    if (unknown === 0 || (2 * unknown < inService.length && this.uplinkProblem === null)) return null;
    return `this monitor is cut off: it hears no other ${config.sites.others.size > 0 ? 'site' : 'group'}, and has only the last states of ${unknown} of ${inService.length} caches; check its network`;
  }

  /** Returns true if this monitor hears no other group, or none beyond its uplink, and they are probably running. */
  #isIsolated(): boolean {
    const { uplink, network, roster, config } = this.#known;
    const heard = new Set<GroupName>(roster.heard().map(({ group }) => group));
    const isUnheard = (group: GroupName): boolean => !heard.has(group);
    const { expected } = uplink;
    const beyond = expected.filter((group) => uplink.isBeyond(group));
    // The last request of a place that has died is still recent when it falls silent.
    const hasAskedSince = (group: GroupName): boolean =>
      roster.group(group).askedMs > roster.group(group).heardMs + config.peerIntervalMs + HOP_MS;
    return [expected, beyond].some(
      (groups) =>
        groups.every(isUnheard) && network.suggestsCutOff(groups.filter(hasAskedSince), uplink.count(groups)),
    );
  }

  /** Returns true if this monitor hears at most half of those that share its uplink, so the fault may be its own. */
  #lacksMajority(): boolean {
    const { uplink, roster, config } = this.#known;
    const sharing = [...config.groups].filter(([group]) => !uplink.isBeyond(group));
    const monitors = sharing.reduce((sum, [, { members }]) => sum + members.length, config.members.length);
    return 2 * roster.heard().filter(({ group }) => !uplink.isBeyond(group)).length <= monitors;
  }
}

const hasOnlyLastState = ({ addresses }: ObservedCache): boolean =>
  addresses.some(({ isUnknown }) => isUnknown) &&
  !addresses.some(({ observations }) => observations.some(isAnswer));
