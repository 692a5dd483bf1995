import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { lastStateCause } from '../health/last-state.ts';
import { DOWN, type Verdict } from '../health/verdict.ts';
import { CacheView } from './cache-view.ts';
import { Voucher } from './voucher.ts';

const NONE: readonly never[] = [];

/** A cache in legacy mode. It shows the own verdict, but without the failures that this monitor's network may explain. */
export class PeerView extends CacheView {
  /** The families whose own verdict rests on such a failure. */
  doubted: readonly Family[] = NONE;
  readonly voucher = new Voucher();
  /** The peers that have it down, each with the monotonic time from which the uplink must have worked for that to count. */
  downOn: Map<string, number> | null = null;
  /** Those whose failure does not count yet, because they may have lost an uplink that this monitor shares. */
  doubtedPeers: readonly string[] = NONE;
  /** True once a peer that reaches it has had an opinion. */
  isKnownToPeers = false;
  /** The own verdict without the failures in doubt. */
  #counted: Verdict | null = null;
  /** While there are doubts: what it shows, and the last state that this stands for. */
  #kept: { readonly verdict: Verdict; readonly last: Verdict } | null = null;

  override get verdict(): Verdict | null {
    return this.#kept?.verdict ?? this.state.own;
  }

  /** True if something changes once this monitor's network has worked. */
  get awaitsProof(): boolean {
    const { peers, lostMs } = this.voucher;
    return this.doubted.length > 0 || lostMs !== null || this.doubtedPeers.some((one) => peers.includes(one));
  }

  /** True if there is neither a last state, nor a poll that counts. */
  get isGuess(): boolean {
    return this.doubted.length > 0 && this.#kept === null;
  }

  /** Takes a failure that does not count yet. */
  doubt(family: Family, self: string): void {
    if (!this.doubted.includes(family)) this.doubted = [...this.doubted, family];
    if (this.#kept === null && this.#counted !== null) this.keep(this.#counted, self);
  }

  /** Sets the last state. One from a peer or from the disk never becomes an own verdict that is up. */
  keep(last: Verdict, self: string): void {
    if (last === this.#kept?.last) return;
    const { isAvailable, ipv4Available, ipv6Available } = last;
    const cause = lastStateCause(last, [self]);
    this.#kept = { last, verdict: { isAvailable, ipv4Available, ipv6Available, cause } };
    if (!isAvailable) this.#counted = last;
  }

  /** Takes the own verdict, except over the families that stay in doubt. */
  follow(staysDoubted: (family: Family) => boolean): void {
    const { own } = this.state;
    if (this.doubted.length > 0) this.doubted = this.doubted.filter(staysDoubted);
    const [family] = this.doubted;
    const before = this.#counted ?? DOWN;
    [this.#counted, this.#kept] = [own, null];
    if (family === undefined || own === null) return;
    const { ipv4Available } = family === 'ipv4' ? before : own;
    const { ipv6Available } = family === 'ipv6' ? before : own;
    this.#counted = { ...own, ipv4Available, ipv6Available, isAvailable: ipv4Available || ipv6Available };
    this.#kept = { verdict: this.#counted, last: this.#counted };
  }
}
