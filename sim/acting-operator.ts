import type { GroupName } from '../common/ids.ts';
import { LocalOperator, type ObservedGroup, type ReconcileResult } from './index.ts';

export type {
  LocalGroup as ActingGroup,
  ObservedGroup as GroupSeen,
  OperatorTimes as ActingTimes,
} from './index.ts';

export interface Orders {
  readonly documents: ReconcileResult['documents'];
  readonly news: ReconcileResult['messages'];
}

/** @deprecated Kept for code written for version 0.1.0. Use `LocalOperator` from `index.ts`. */
export class ActingOperator extends LocalOperator {
  look(seen: ReadonlyMap<GroupName, ObservedGroup>, nowMs: number): Orders {
    const { documents, messages } = this.reconcile(seen, nowMs);
    return { documents, news: messages };
  }
}
