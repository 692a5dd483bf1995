import type { KubeApi } from '../../common/kube/api.ts';
import type { KubeObject, Stored } from '../../common/kube/objects.ts';
import { EVENTS } from './events.ts';

/** The fields of an event that others have written, by either version of the API. */
interface FoundEvent extends KubeObject {
  readonly note?: string;
  readonly eventTime?: string | null;
  readonly deprecatedLastTimestamp?: string | null;
  readonly series?: { readonly lastObservedTime?: string };
}

const DEADLINE_MS = 3000;

/** The kubelet repeats this after two minutes, and it hides the event that names the cause. */
const SAYS_LITTLE = /^Unable to attach or mount volumes/;

/**
 * Returns the last warning event about an object, such as a missing Secret, or null if there is none or the
 * operator may not read events.
 */
export async function lastWarning(
  api: KubeApi,
  { metadata: { namespace = '', uid } }: Stored<KubeObject>,
  signal: AbortSignal,
): Promise<string | null> {
  try {
    const { items } = await api.list(EVENTS, {
      namespace,
      fieldSelector: `type=Warning,regarding.uid=${uid}`,
      signal,
      deadlineMs: DEADLINE_MS,
    });
    const notes = (items as readonly Stored<FoundEvent>[])
      .toSorted((a, b) => timeOf(a) - timeOf(b))
      .map(({ note = '' }) => note)
      .filter((note) => note !== '' && !SAYS_LITTLE.test(note));
    return notes.at(-1) ?? null;
  } catch {
    // The status can do without it. Problems with the API server are reported elsewhere.
    signal.throwIfAborted();
    return null;
  }
}

const timeOf = ({ series, deprecatedLastTimestamp, eventTime }: FoundEvent): number =>
  Date.parse(series?.lastObservedTime ?? deprecatedLastTimestamp ?? eventTime ?? '') || 0;
