export interface RouterState {
  readonly isAvailable: boolean;
  /** The monitor's explanation; empty if it gives none. */
  readonly status: string;
}

const TIMEOUT_MS = 2000;

/** Returns the state of each cache by name, or null if the monitor has no valid answer. */
export async function fetchCrStates(
  monitorUrl: string,
  signal: AbortSignal,
): Promise<Map<string, RouterState> | null> {
  try {
    const response = await fetch(new URL('/publish/CrStates', monitorUrl), {
      signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
      redirect: 'manual',
    });
    const text = await response.text();
    if (response.status !== 200) return null;
    const caches: Record<string, Partial<RouterState>> = JSON.parse(text).caches;
    const states = new Map<string, RouterState>();
    for (const [name, { isAvailable, status = '' }] of Object.entries(caches))
      if (typeof isAvailable === 'boolean') states.set(name, { isAvailable, status });
    return states;
  } catch {
    return null;
  }
}
