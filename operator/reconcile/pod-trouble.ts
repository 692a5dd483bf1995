import type { ContainerStatus, PodObject } from '../kube/kinds.ts';

const PULLING: ReadonlySet<string | undefined> = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'InvalidImageName',
  'ErrImageNeverPull',
]);

/** Reasons of a waiting container that do not go away by themselves, or not soon. */
const STUCK: ReadonlySet<string | undefined> = new Set([
  ...PULLING,
  'CreateContainerConfigError',
  'CreateContainerError',
  'RunContainerError',
  'CrashLoopBackOff',
]);

/** A cause is at most this long in a condition. */
const MAX_CHARACTERS = 300;

/** Returns Kubernetes' reason why a pod cannot start, or null if it gives none. */
export function podTrouble({ status }: PodObject): string | null {
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  const unplaced = conditions.find(
    ({ type, reason }) => type === 'PodScheduled' && reason === 'Unschedulable',
  );
  if (unplaced !== undefined) return withDetail('Unschedulable', unplaced.message);
  const stuck = [...initContainerStatuses, ...containerStatuses].find(({ state }) =>
    STUCK.has(state?.waiting?.reason),
  );
  return stuck === undefined ? null : containerTrouble(stuck);
}

function containerTrouble({ image, state, lastState }: ContainerStatus): string {
  const { reason = '', message } = state?.waiting ?? {};
  // The reason alternates between two words while Kubernetes tries again.
  if (PULLING.has(reason)) return withDetail(reason.replace('ErrImagePull', 'ImagePullBackOff'), image);
  // A waiting container's message only has the changing backoff time. The last log line is more useful.
  const { exitCode, message: log } = lastState?.terminated ?? {};
  const lastLine = log?.trimEnd().split('\n').at(-1);
  if (reason === 'CrashLoopBackOff')
    return withDetail(reason, lastLine ?? (exitCode === undefined ? undefined : `exit status ${exitCode}`));
  return withDetail(reason, message);
}

const withDetail = (reason: string, detail = ''): string =>
  detail === '' ? reason : `${reason}: ${shortened(detail)}`;

/** Times and IDs of containers. With them, each new try would change the status of the group. */
const CHANGING = /\d{4}-\d\d-\d\dT[\d:.]+Z?|[0-9a-f]{32,}/g;

/** Shortens a Kubernetes message to fit into a condition. */
export function shortened(text: string): string {
  const lasting = text.replaceAll(CHANGING, '…');
  return lasting.length <= MAX_CHARACTERS ? lasting : `${lasting.slice(0, MAX_CHARACTERS)}…`;
}
