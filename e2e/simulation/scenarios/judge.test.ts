/** A judge that passes everything proves nothing, so these monitors are set up to be wrong. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Judge } from '../judge.ts';
import { change, GROUPS, kill, stopTicks } from '../scenarios.ts';
import type { SimulatedCache } from '../simulated-cache.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';
import { NO_DEFAULTS } from '../world.ts';

/** Returns the judge's first complaint about a fault, or an empty text. */
async function complaint(
  fault: (cdn: SimulatedCdn) => void | Promise<void>,
  options: Partial<CdnOptions> = {},
  inTrafficOps = options.protection,
): Promise<string> {
  const cdn = new SimulatedCdn({ groups: GROUPS, ...DEFAULT_FAILOVER, roundTripMs: 20, ...options });
  let first = '';
  // Traffic Ops keeps the documents that it has served first, so the judge can be given other parameters.
  const { protection } = cdn.rules;
  Object.assign(cdn.rules, { protection: inTrafficOps ?? protection });
  Object.assign((await cdn.start().run(1000)).rules, { protection });
  const judge = new Judge(cdn, (_monitor, _cache, text) => {
    first ||= text;
  });
  await fault(await cdn.run(32_800));
  judge.changed();
  await cdn.run(40_000);
  return first;
}

it('the judge notices a wait for second opinions that is 3 s too long', async () => {
  const dies = (cdn: SimulatedCdn): void => {
    kill(cdn, 'c');
    change(cdn, 'a1-0', { state: 'silent' });
  };
  assert.equal(await complaint(dies), '');
  assert.match(await complaint(dies, { secondOpinionMs: 4000 }), /the router uses a1-0/);
});

it('the judge notices a dead site that stays in use', async () => {
  const losesPower = (cdn: SimulatedCdn): void => {
    kill(cdn, 'c');
    change(cdn, 'c', { state: 'silent' });
  };
  assert.equal(await complaint(losesPower), '');
  assert.match(await complaint(losesPower, { groupFailoverMs: 0 }), /the router uses c1-0 over ipv4 15/);
});

it('the judge notices a healthy cache that goes down although a monitor reaches it', async () => {
  const cutsPath = (cdn: SimulatedCdn): void => {
    cdn.pathOf = ({ group }, { name }) => (group === 'a' && name === 'a1-0' ? 'silent' : 'open');
  };
  assert.equal(await complaint(cutsPath), '');
  assert.match(await complaint(cutsPath, { secondOpinionMs: 0 }), /the router avoids a1-0 over ipv4 again/);
});

it('the judge notices monitors that all refuse the router without a reason', async () => {
  const refuses = (cdn: SimulatedCdn): void => {
    for (const monitor of cdn.alive) {
      stopTicks(monitor);
      monitor.read(({ known }) => Object.assign(known.blindness, { reason: 'none' }));
    }
    cdn.pathOf = (_, { site }) => (site === 'a' ? 'silent' : 'open');
  };
  assert.match(await complaint(refuses), /^refused by a-0, the router uses a1-0/);
});

const setting = (prefix: string, values: Partial<SimulatedCache>) => (cdn: SimulatedCdn) =>
  change(cdn, prefix, values);

it('the judge notices monitors without the default minimum, in a peak and without room', async () => {
  const peak = setting('', { load: 40 });
  assert.equal(await complaint(peak), '');
  assert.match(await complaint(peak, {}, NO_DEFAULTS), /the router avoids a1-0 over ipv4 30/);
  const fills = async (cdn: SimulatedCdn): Promise<void> => {
    change(cdn, 'a', { state: 'full' });
    await cdn.run(55_000);
  };
  assert.match(await complaint(fills, {}, NO_DEFAULTS), /the router avoids a1-0/);
});

it('the judge notices a minimum that keeps a cache while enough others pass, or beside a Go monitor', async () => {
  assert.match(
    await complaint(setting('a', { load: 40 }), {}, { cdnMinPercent: 75 }),
    /the router uses a1-0/,
  );
  const besideGo = { modes: { 'c-0': 'go' } } as const;
  assert.match(
    await complaint(setting('', { load: 40 }), besideGo, { cdnMinPercent: 50 }),
    /the router uses a1-0/,
  );
});

it('the judge notices the ejection of a cache that serves most requests well', async () => {
  const fault = setting('a1-0', { errorShare: 0.3 });
  assert.match(
    await complaint(fault, { hasStatPolls: true }, { maxErrorPercent: 10 }),
    /the router avoids a1-0/,
  );
});
