import { keyOf, type Stored } from '../../../common/kube/objects.ts';
import type { TrafficMonitorGroup } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { GROUPS } from '../../kube/kinds.ts';
import { type Condition, isGood, type KnownCondition, transitions } from '../conditions.ts';
import type { OperatorContext } from '../operator-context.ts';

type Group = Stored<TrafficMonitorGroup>;
type Context = Pick<OperatorContext, 'log' | 'events' | 'wallMs'>;

/**
 * `ApplyingRevision` gets an event only after this long. A revision goes to all groups, so a busy API server would
 * otherwise get two events for each of them.
 */
const LASTING_MS = 60_000;

/** Logs the changes of conditions, and records them as events. */
export class Announcer {
  readonly #context: Context;
  /** Key of a group → the reason in its last event about `Progressing`. */
  readonly #progress = new Map<string, string>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** @param key `namespace/name` of a group that is gone */
  forget(key: string): void {
    this.#progress.delete(key);
  }

  /** Call it for unchanged conditions too, because an event may have become due. */
  announce(group: Group, before: readonly KnownCondition[], now: readonly Condition[]): void {
    const key = keyOf(group);
    const log = this.#context.log.about(GROUPS.kind, key);
    const lastReason = this.#progress.get(key) ?? 'Settled';
    const wasQuiet = lastReason === 'Settled' && before.some((one) => isApplying(one) && !this.#lasts(one));
    for (const condition of transitions(before, now)) {
      if (isNormal(condition)) log.info(textOf(condition));
      else log.warning(textOf(condition));
      const endsQuietly = wasQuiet && condition.reason === 'Settled';
      if (!isApplying(condition) && !endsQuietly) this.#record(group, condition);
    }
    const applying = now.find(isApplying);
    if (applying !== undefined && lastReason !== applying.reason && this.#lasts(applying))
      this.#record(group, applying);
  }

  #lasts({ lastTransitionTime }: KnownCondition): boolean {
    return this.#context.wallMs() - Date.parse(lastTransitionTime) >= LASTING_MS;
  }

  #record(group: Group, condition: Condition): void {
    const { name, namespace = '', uid } = group.metadata;
    const { type, reason } = condition;
    if (type === 'Progressing') this.#progress.set(keyOf(group), reason);
    this.#context.events.record(
      { apiVersion: GROUPS.apiVersion, kind: GROUPS.kind, name, namespace, uid },
      {
        type: isNormal(condition) ? 'Normal' : 'Warning',
        reason,
        action: `Observe${type}`,
        note: textOf(condition),
      },
    );
  }
}

const isApplying = ({ type, reason }: KnownCondition): boolean =>
  type === 'Progressing' && reason === 'ApplyingRevision';

const isNormal = (condition: Condition): boolean => isGood(condition) || condition.type === 'Progressing';

const textOf = ({ type, status, reason, message }: Condition): string =>
  `${type} is ${status}, ${reason}: ${message}`;
