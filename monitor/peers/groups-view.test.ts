import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type MonitorName, monitorName } from '../../common/ids.ts';
import { legacyView } from './groups-view.ts';
import { PEERS, PeerStates } from './peer-states.ts';

it('a monitor that has no snapshot yet shows itself as a group without cachegroups', () => {
  const peers = new PeerStates<MonitorName>(PEERS, () => {});
  const { groups } = legacyView(null, null, monitorName('tm-a'), peers, 0);
  assert.deepEqual(
    groups.map(({ cachegroups, members }) => [cachegroups, members.map(({ name }) => name)]),
    [[[], ['tm-a']]],
  );
});
