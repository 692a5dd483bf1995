import { Blindness } from './blindness.ts';
import { Deputies } from './deputies.ts';
import { Memory } from './memory.ts';
import type { Effect, Input } from './messages.ts';
import type { ObservedCaches } from './observed-caches.ts';
import { OwnNetwork } from './own-network.ts';
import type { Paths } from './paths.ts';
import { Records } from './records.ts';
import { RestingCaches } from './resting-caches.ts';
import type { Roster } from './roster.ts';
import { Uplink } from './uplink.ts';

/** The state that all parts of the state machine share: the records, and what follows from them. */
export class Knowledge extends Records {
  readonly resting: RestingCaches = new RestingCaches(this);
  readonly uplink: Uplink = new Uplink(this);
  readonly memory: Memory = new Memory(this);
  readonly network: OwnNetwork = new OwnNetwork(this);
  readonly blindness: Blindness = new Blindness(this);
  readonly deputies: Deputies = new Deputies(this);
  /** As in `WantedOpinions`, at the last tick. */
  awaitsDeputies = false;
  /** The effects of the current step so far. */
  effects: Effect[] = [];
}

/** What the rest of the monitor may read. It has no methods that change anything. */
export type KnownToOthers = Readonly<
  Omit<Records, 'roster' | 'paths' | 'caches'> & {
    roster: Omit<Roster, 'configure' | 'register' | 'hear' | 'tick' | `note${string}`>;
    paths: Omit<Paths, 'mergePath' | 'takeChanges' | 'prune'>;
    caches: Readonly<Omit<ObservedCaches, 'apply' | 'update' | 'ensureAddress' | 'extendWaits'>>;
    resting: Readonly<Pick<RestingCaches, 'summaries' | 'ownCount'>>;
    uplink: Pick<Uplink, 'own' | 'isBeyond'>;
    memory: Pick<Memory, 'collect'>;
    network: Pick<OwnNetwork, 'beyondMs' | 'cutOffReason'>;
    blindness: Readonly<Pick<Blindness, 'reason' | 'uplinkProblem'>>;
    awaitsDeputies: boolean;
  }
>;

/** The state machine, as the adapters for other monitors see it. */
export interface Verdicts {
  readonly known: KnownToOthers;
  /** True while a new failure waits for proof that this monitor's network works. */
  readonly isUnsure: boolean;
  /** Runs one step, and carries out its effects. */
  run(input: Input): void;
}
