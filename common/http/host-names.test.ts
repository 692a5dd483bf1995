import assert from 'node:assert/strict';
import type { LookupAddress } from 'node:dns';
import { describe, it } from 'node:test';
import { ManualTimers, settle } from '../testing/manual-time.ts';
import { HostNames, LOOKUP_PATIENCE_MS, RECHECK_MS } from './host-names.ts';

const NAME = 'tm-2.test';
const at = (...addresses: string[]): LookupAddress[] => addresses.map((address) => ({ address, family: 4 }));
const failure = (code: string): Error => Object.assign(new Error(code), { code });

/** Names whose lookups the test ends by hand. */
function namesOf() {
  const timers = new ManualTimers();
  const lookups: PromiseWithResolvers<LookupAddress[]>[] = [];
  const names = new HostNames(() => {
    const lookup = Promise.withResolvers<LookupAddress[]>();
    lookups.push(lookup);
    return lookup.promise;
  }, timers);
  const end = (result: LookupAddress[] | Error): Promise<void> => {
    if (result instanceof Error) lookups.at(-1)?.reject(result);
    else lookups.at(-1)?.resolve(result);
    return settle();
  };
  const resolved = (result: LookupAddress[] | Error) => {
    const addresses = names.addressesOf(NAME);
    void end(result);
    return addresses;
  };
  return { names, timers, lookups, end, resolved };
}

describe('a host name', () => {
  it('has one lookup at a time, however many connections wait for it', async () => {
    const { names, lookups, end } = namesOf();
    const waiting = [1, 2, 3].map(() => names.addressesOf(NAME));
    await end(at('192.0.2.1'));
    assert.deepEqual(await Promise.all(waiting), Array(3).fill(at('192.0.2.1')));
    assert.equal(lookups.length, 1);
  });

  it('is looked up again for each new connection', async () => {
    const { resolved } = namesOf();
    await assert.rejects(resolved(failure('EAI_AGAIN')), { code: 'EAI_AGAIN' });
    for (const address of ['192.0.2.1', '192.0.2.2'])
      assert.deepEqual(await resolved(at(address)), at(address));
  });

  it('keeps its last addresses while the name server is slow, and gets the late result next time', async () => {
    const { names, timers, end, resolved } = namesOf();
    await resolved(at('192.0.2.1'));
    for (const [last, next] of [
      ['192.0.2.1', '192.0.2.2'],
      ['192.0.2.2', '192.0.2.3'],
    ] as const) {
      const addresses = names.addressesOf(NAME);
      timers.pass(LOOKUP_PATIENCE_MS);
      assert.deepEqual(await addresses, at(last));
      await end(at(next));
    }
  });

  it('keeps them while the name server is down, but not after the name was deleted', async () => {
    const { resolved } = namesOf();
    await resolved(at('192.0.2.1'));
    assert.deepEqual(await resolved(failure('EAI_AGAIN')), at('192.0.2.1'));
    await assert.rejects(resolved(failure('ENOTFOUND')));
    await assert.rejects(resolved(failure('EAI_AGAIN')));
  });

  it('has moved when a recheck no longer finds one of its addresses', async () => {
    const { names, timers, lookups, end, resolved } = namesOf();
    await resolved(at('192.0.2.1'));
    const moves: number[] = [];
    for (const result of [
      at('192.0.2.2', '192.0.2.1'),
      failure('ENOTFOUND'),
      at('192.0.2.2'),
      at('192.0.2.2'),
    ]) {
      timers.pass(RECHECK_MS);
      names.trackMoves(NAME);
      await end(result);
      moves.push(names.trackMoves(NAME));
    }
    assert.deepEqual(moves, [0, 0, 1, 1]);
    assert.equal(lookups.length, 5);
  });
});
