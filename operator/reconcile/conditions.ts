/** The conditions of a group, in the order that they always have in the status. */
export const CONDITION_TYPES = [
  'Available',
  'Progressing',
  'Degraded',
  'TrafficOpsReachable',
  'CoverageComplete',
  'FailoverPathsOpen',
] as const;

export type ConditionType = (typeof CONDITION_TYPES)[number];
export type ConditionStatus = 'True' | 'False' | 'Unknown';

/** The state of one condition, as it was found just now. */
export interface Finding {
  readonly status: ConditionStatus;
  /** A machine-readable word from docs/conditions.md. */
  readonly reason: string;
  /** Human-readable: what is wrong, on which object, and what to do. */
  readonly message: string;
}

export type Findings = Readonly<Record<ConditionType, Finding>>;

/** A condition as the status has it. */
export interface Condition extends Finding {
  readonly type: ConditionType;
  readonly observedGeneration: number;
  /** RFC 3339, in whole seconds: when `status` changed last. */
  readonly lastTransitionTime: string;
}

/** A condition read from a status, which another operator version may have written. */
export type KnownCondition = Omit<Condition, 'type'> & { readonly type: string };

/** A change that is worth an event. */
export interface Transition {
  readonly type: ConditionType;
  readonly finding: Finding;
}

/** The conditions after `findings`: a status that did not change keeps the time of its last change. */
export function updateConditions(
  before: readonly KnownCondition[],
  findings: Findings,
  { generation, nowMs }: { readonly generation: number; readonly nowMs: number },
): Condition[] {
  const now = new Date(nowMs).toISOString().replace(/\.\d{3}Z$/, 'Z');
  return CONDITION_TYPES.map((type) => {
    const known = before.find((condition) => condition.type === type);
    const finding = findings[type];
    return {
      type,
      ...finding,
      observedGeneration: generation,
      lastTransitionTime: known?.status === finding.status ? known.lastTransitionTime : now,
    };
  });
}

/**
 * Conditions whose status or reason has changed. The first state of a condition counts only if it is bad. For
 * `Available` it never counts: a new group is not available yet. If it stays so, other conditions say why.
 */
export function transitions(before: readonly KnownCondition[], findings: Findings): Transition[] {
  return CONDITION_TYPES.flatMap((type) => {
    const finding = findings[type];
    const known = before.find((condition) => condition.type === type);
    const hasChanged =
      known === undefined
        ? type !== 'Available' && finding.status !== 'Unknown' && !isGood(type, finding)
        : known.status !== finding.status || known.reason !== finding.reason;
    return hasChanged ? [{ type, finding }] : [];
  });
}

/** Returns true for the healthy status: false for `Progressing` and `Degraded`, true for the others. */
export function isGood(type: ConditionType, { status }: Finding): boolean {
  return status === (type === 'Progressing' || type === 'Degraded' ? 'False' : 'True');
}
