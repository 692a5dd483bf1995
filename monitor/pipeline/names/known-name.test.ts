import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KnownName } from './known-name.ts';

describe('a name', () => {
  it("does not take an address from another monitor's search domain once it has resolved as written", async () => {
    const known = new KnownName({ name: 'e.test', addresses: ['192.0.2.1'], isAbsolute: true });
    known.sightings = [{ monitor: 'tm-2', addresses: ['192.0.2.2'], isAbsolute: false, working: null }];
    await known.review('here', async (address) => (address === '192.0.2.2' ? 'works' : 'fails'));
    assert.deepEqual(known.inUse, ['192.0.2.1']);
  });

  it('has no further address after a move in both IP families is undone', () => {
    const [right, wrong] = [
      ['192.0.2.1', '2001:db8::1'],
      ['192.0.2.9', '2001:db8::9'],
    ];
    const known = new KnownName({ name: 'e.test', addresses: right, isAbsolute: true });
    for (const addresses of [wrong, right]) known.receive({ addresses, isAbsolute: true, isLocal: false }, 0);
    assert.deepEqual(known.addresses, right);
  });

  it('shows other monitors no loopback address that 0.4.0 has saved for its own server', () => {
    const known = new KnownName({ name: 'e.test', addresses: ['127.0.1.1'], isAbsolute: false });
    known.receive({ addresses: ['127.0.1.1'], isAbsolute: false, isLocal: true }, 0);
    assert.deepEqual([known.inUse, known.addresses], [[], ['127.0.1.1']]);
  });
});
