import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { monitoringWithCaches } from '../../traffic-ops/testing/fixtures.ts';
import { STEP_ITEMS } from '../../work.ts';
import { decodeMonitoring } from '../decode-monitoring.ts';
import type { Documents } from './poll-changes.ts';
import { prepareChecks } from './prepare-checks.ts';

const snapshot = (): Documents => ({
  monitoring: decodeMonitoring(monitoringWithCaches(2 * STEP_ITEMS)),
  crConfig: { document: new GzippedDocument(Buffer.from('{}')), stats: {}, caches: new Map() },
});

test('the checks of a snapshot pause between caches, and are not repeated by later polls', () => {
  const [first, second, third] = [snapshot(), snapshot(), snapshot()];
  const pauses = (inForce: Documents | undefined, fresh: Documents): number =>
    [...prepareChecks(inForce, fresh, 'both', true)].length;
  assert.deepEqual([pauses(undefined, first), pauses(first, first)], [2, 0]);
  assert.deepEqual([pauses(first, second), pauses(first, second)], [6, 0]);
  assert.equal(pauses(second, third), 4);
});
