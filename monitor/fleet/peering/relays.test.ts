import assert from 'node:assert/strict';
import { it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import { Relays } from './relays.ts';

const far = groupName('far');
const groups = ['a', 'b', 'c', 'd'].map(groupName);

it('all groups are asked until two reach the unheard one, and again when one of these fails', () => {
  const relays = new Relays();
  const asked = (unheard = [far]): string =>
    groups.filter((via) => relays.choose(via, unheard).includes(far)).join('');
  assert.equal(asked(), 'abcd');
  for (const via of groups) relays.record(via, [far], via === 'b' || via === 'd' ? [far] : []);
  assert.equal(asked(), 'bd');
  assert.equal(asked([far, groupName('b')]), 'abcd');
  relays.record(groupName('d'), [far], []);
  assert.equal(asked(), 'abcd');
});
