import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import type { Warning } from '../../../common/snapshot/warning.ts';
import type { CachePlan } from '../../pipeline/cache-plan.ts';
import type { PollTarget } from '../../poll/poll-targets.ts';
import type { PeeringConfig } from '../peering/peering.ts';
import type { GroupPlan } from './group-plan.ts';
import type { VerdictsPlan } from './verdicts-plan.ts';

/** Everything that the monitor derives from one snapshot. */
export interface Plan {
  readonly snapshot: Snapshot;
  readonly caches: CachePlan;
  /** The polls of the whole CDN. Do not keep this list: it is large, and a group needs only its own share. */
  readonly targets: readonly PollTarget[];
  readonly peers: PeeringConfig;
  /** The groups, or null in legacy mode. */
  readonly groups: (GroupPlan & { readonly verdicts: VerdictsPlan }) | null;
  /** What the rule for the own network needs in legacy mode, or null with groups. */
  readonly ownNetwork: VerdictsPlan | null;
  /** Problems in Traffic Ops, the settings or the assignment that an administrator should correct. */
  readonly warnings: readonly Warning[];
}
