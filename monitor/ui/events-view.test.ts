import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { joined } from './page/events-view.ts';
import type { MonitorEvent } from './page/types.ts';

const event = (name: string, time: number): MonitorEvent => ({
  name,
  time,
  index: 0,
  description: '',
  type: 'EDGE',
  isAvailable: true,
  hostname: name,
  ipv4Available: true,
  ipv6Available: true,
});
const names = (events: readonly MonitorEvent[]) => events.map(({ name }) => name).join(' ');

describe('events', () => {
  const known = [event('c', 30), event('b', 20), event('a', 10)];

  it('that are new come before the known ones', () => {
    assert.equal(names(joined(known, [event('d', 30), event('e', 31)], false)), 'e d c b a');
  });

  it('from before a restart of the monitor stay', () => {
    assert.equal(names(joined(known, [event('d', 40)], true)), 'd c b a');
  });

  it('of another monitor behind the same address are not shown twice', () => {
    assert.equal(names(joined(known, [event('b2', 20), event('c2', 30)], true)), 'c2 b2 a');
  });
});
