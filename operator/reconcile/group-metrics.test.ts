import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Registry } from 'prom-client';
import { cdnName } from '../../common/ids.ts';
import { planCdn } from '../planning/cdn-plan.ts';
import { facts, group } from '../planning/testing/plans.ts';
import { GroupMetrics } from './group-metrics.ts';

test('a paused group counts as a group of its CDN', async () => {
  const registry = new Registry();
  const plan = planCdn(facts([group('a'), group('b', { state: 'paused' })]), null);
  new GroupMetrics(registry).planned(cdnName('cdn1'), plan);
  assert.match(await registry.metrics(), /^tm_operator_groups\{cdn="cdn1"\} 2$/m);
});
