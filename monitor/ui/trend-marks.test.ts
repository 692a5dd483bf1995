import assert from 'node:assert/strict';
import { it } from 'node:test';
import { countText } from './page/trend-marks.ts';

it('a failback does not count as a failover', () => {
  const [failover, failback] = [{ kind: 'failover' }, { kind: 'failback' }] as const;
  assert.equal(countText([failover, failback, failover, failback]), '2, failbacks: 2');
  assert.equal(countText([failover]), '1');
});
