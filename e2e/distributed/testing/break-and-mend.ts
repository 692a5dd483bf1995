import type { CacheName } from '../../../common/ids.ts';
import { sleep } from '../../../common/testing/waiting.ts';
import type { Truth } from './truth.ts';

const EVERY_MS = 200;
/** A prime step, so that neighbouring caches do not fail together. */
const STRIDE = 7;
/** Each cache stays broken for twice this many steps (12 s), longer than any monitor needs to notice. */
const MOST_BROKEN = 30;

/** Keeps breaking caches, and restores the oldest when 30 are broken. Restores all at the end. */
export async function breakAndMend(
  truth: Truth,
  caches: readonly CacheName[],
  isOver: () => boolean,
): Promise<void> {
  const broken: CacheName[] = [];
  for (let step = 0; !isOver(); await sleep(EVERY_MS)) {
    const oldest = broken.length >= MOST_BROKEN ? broken.shift() : undefined;
    const cache = oldest ?? caches[(step++ * STRIDE) % caches.length];
    if (cache === undefined) return;
    if (oldest === undefined) broken.push(cache);
    await truth.turn(cache);
  }
  for (const cache of broken) await truth.turn(cache);
}
