import { Blindness } from './blindness.ts';
import { Deputies } from './deputies.ts';
import type { Effect, Input } from './messages.ts';
import { OpinionRequests } from './opinion-requests.ts';
import { OwnNetwork } from './own-network.ts';
import { Records } from './records.ts';
import { Uplink } from './uplink.ts';

/** The state that all parts of the state machine share: the records, and what follows from them. */
export class Knowledge extends Records {
  readonly uplink: Uplink = new Uplink(this);
  readonly network: OwnNetwork = new OwnNetwork(this);
  readonly blindness: Blindness = new Blindness(this);
  readonly deputies: Deputies = new Deputies(this);
  readonly requests: OpinionRequests = new OpinionRequests(this);
  /** The effects of the current step so far. */
  effects: Effect[] = [];
}

/** The state machine, as the adapters for other monitors see it. */
export interface Verdicts {
  readonly known: Readonly<Knowledge>;
  /** True while a new failure waits for proof that this monitor's network works. */
  readonly isUnsure: boolean;
  /** Runs one step, and carries out its effects. */
  run(input: Input): void;
}
