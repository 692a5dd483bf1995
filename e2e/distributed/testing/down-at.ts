import type { MonitorFolder } from '../../../monitor/testing/monitor-child.ts';

/** Returns the caches that a monitor reports down, or none if it is not ready, as on a busy host. */
export async function downAt(folder: MonitorFolder): Promise<readonly string[]> {
  const { status, text } = await folder.get('/publish/CrStates');
  if (status !== 200) return [];
  const { caches }: { caches: Readonly<Record<string, { readonly isAvailable: boolean }>> } =
    JSON.parse(text);
  return Object.keys(caches).filter((name) => caches[name]?.isAvailable !== true);
}
