import { after, afterEach, before, describe } from 'node:test';
import type { WorldOptions } from '../../sim/world.ts';
import { programSets } from '../tools/programs.ts';
import { whyMissing } from '../tools/tools.ts';
import { ControlPlane } from './control-plane.ts';
import { OperatorGround } from './operator-ground.ts';

/** The API server and the namespace for the tests of one file. */
export interface Ground {
  readonly plane: ControlPlane;
  readonly ground: OperatorGround;
}

/**
 * Runs tests in their own namespace. If the programs of the API server are missing, the tests are skipped with
 * the reason.
 *
 * @param options configure the simulated CDN. With `ownServer` or `featureGates`, the API server is not shared,
 *   and may be stopped.
 */
export function describeOnGround(
  title: string,
  tests: (at: () => Ground) => void,
  {
    featureGates = [],
    ownServer = featureGates.length > 0,
    ...options
  }: Partial<WorldOptions> & { readonly ownServer?: boolean; readonly featureGates?: readonly string[] } = {},
): void {
  const missing = whyMissing(programSets.api);
  if (missing !== null) console.log(`SKIPPED: ${title}: ${missing}`);
  describe(title, { skip: missing ?? false }, () => {
    let plane: ControlPlane | null = null;
    let ground: OperatorGround | null = null;
    before(async () => {
      plane = await (ownServer ? ControlPlane.start(featureGates) : ControlPlane.shared());
      ground = await OperatorGround.open(plane, options);
    });
    afterEach((context) => {
      // The types of Node lack this property.
      if ((context as { passed?: boolean }).passed === false) ground?.printLogs();
    });
    after(async () => {
      await ground?.close();
      await plane?.stop();
    });
    tests(() => {
      if (plane === null || ground === null) throw new Error('the API server has not started');
      return { plane, ground };
    });
  });
}
