import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName, monitorName } from '../../../common/ids.ts';
import type { ReportRequest } from './report-format.ts';
import { Senders } from './senders.ts';

const [LISTED, GATEWAY, STRANGER] = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];

const emea = {
  name: groupName('emea'),
  cachegroups: [],
  members: [{ name: monitorName('emea-0'), host: LISTED, port: 80 }],
};

/** Returns a monitor that has fetched a report of emea-0, whose key is `secret`. */
function monitor() {
  const senders = new Senders('own');
  senders.apply([emea]);
  senders.reported('emea-0', new Senders('secret').keyHash);
  const believes = (address: string, changes: Partial<ReportRequest> = {}): boolean =>
    senders.isGenuine({ group: 'emea', monitor: 'emea-0', ...changes } as ReportRequest, { address });
  return { senders, believes };
}

describe('a request counts for the group that it names', () => {
  const rows: [what: string, address: string, changes: Partial<ReportRequest>, counts: boolean][] = [
    ['if it comes from the listed address', LISTED, {}, true],
    ['if it comes from that address to an IPv6 socket', `::ffff:${LISTED}`, {}, true],
    ['if it has the key, from any address', GATEWAY, { key: 'secret' }, true],
    ['not from another address without a key', STRANGER, {}, false],
    ['not with a wrong key', STRANGER, { key: 'guess' }, false],
    ['not with the hash, which anyone can read', STRANGER, { key: new Senders('secret').keyHash }, false],
    ['not if the member is in another group', LISTED, { group: 'amer', key: 'secret' }, false],
    ['not from an unknown monitor', LISTED, { monitor: 'emea-9' }, false],
  ];
  for (const [what, address, changes, counts] of rows)
    it(what, () => assert.equal(monitor().believes(address, changes), counts));

  it('after a restart behind NAT, before the new hash has arrived', () => {
    const { believes } = monitor();
    believes(GATEWAY, { key: 'secret' });
    const after = [believes(GATEWAY, { key: 'new' }), believes(GATEWAY), believes(STRANGER, { key: 'new' })];
    assert.deepEqual(after, [true, false, false]);
  });

  it('not with the key of a group that has left and returned', () => {
    const { senders, believes } = monitor();
    senders.apply([]);
    assert.equal(believes(LISTED), false);
    senders.apply([emea]);
    assert.equal(believes(GATEWAY, { key: 'secret' }), false);
  });
});
