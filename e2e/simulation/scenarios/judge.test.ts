/** A judge that passes everything proves nothing, so these monitors are set up to be wrong. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Judge } from '../judge.ts';
import { change, GROUPS, kill, stopTicks } from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';

/** Returns the judge's first complaint about a fault, or an empty text. */
async function complaint(
  fault: (cdn: SimulatedCdn) => void,
  options: Partial<CdnOptions> = {},
): Promise<string> {
  const cdn = new SimulatedCdn({ groups: GROUPS, ...DEFAULT_FAILOVER, roundTripMs: 20, ...options });
  let first = '';
  const judge = new Judge(cdn.start(), (_monitor, _cache, text) => {
    first ||= text;
  });
  fault(await cdn.run(33_800));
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
