import type { SimulatedCdn } from '../../../../sim/simulated-cdn.ts';
import { breakAndMend } from '../../../distributed/testing/break-and-mend.ts';
import { Truth } from '../../../distributed/testing/truth.ts';
import type { Asking } from '../../proving-cluster.ts';
import { boundMs, intervals } from '../cdn-ground.ts';
import { RouterView } from './router-view.ts';

/** A router's view of a CDN whose caches keep failing and recovering. */
export interface FailingCaches {
  readonly view: RouterView;
  /** Restores all caches and stops breaking them. Idempotent. */
  mend(): Promise<void>;
}

/** Starts breaking caches and sampling CrStates through `ask`. */
export function watchFailingCaches(cdn: SimulatedCdn, ask: Asking): FailingCaches {
  const truth = new Truth(cdn);
  const caches = cdn.world.caches.map(({ name }) => name);
  const view = new RouterView({
    ask,
    truth,
    caches,
    recoveredAfterMs: boundMs,
    pollTimeoutMs: intervals.timeout,
  });
  view.start();
  let isOver = false;
  const breaking = breakAndMend(truth, caches, () => isOver);
  return {
    view,
    mend() {
      isOver = true;
      return breaking;
    },
  };
}
