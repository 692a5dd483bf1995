import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TEMPLATE_LABEL } from '../resources/names.ts';
import { type Phase, phaseOf } from './rollout-phase.ts';
import { readRolloutRecord } from './rollout-record.ts';
import { type PodState, podsOfGroup } from './testing/pods-of-group.ts';

/** A record as release 184df024 stores it. */
const pending = {
  lastGood: { template: { metadata: { labels: { [TEMPLATE_LABEL]: 'old' } }, spec: {} } },
  wanted: 'new',
  replacing: {},
  isCovered: false,
};
const restart = { wanted: 'new', replacing: {}, isCovered: false };
const replacing = { 'tm-a-0': 'tm-a-0 old, ready' };

const cases: [what: string, record: object, pod: PodState, expected: Phase, stalledReason?: string][] = [
  ['no record', {}, 'ready', 'Done'],
  ['no record', {}, 'missing', 'Done'],
  ['no record', {}, 'old, ready', 'Waiting'],
  ['no record', {}, 'starting', 'Stalled', 'PodCannotStart'],
  ['no record', {}, 'ready', 'Done', 'SpecProblem'],
  ['a new template', pending, 'old, ready', 'Waiting'],
  ['a new template and a named pod', { ...pending, replacing }, 'old, ready', 'Evicting'],
  ['a new template and a named pod', { ...pending, replacing }, 'missing', 'Replacing'],
  ['a new template', pending, 'ready', 'Proving'],
  ['a new template', pending, 'ready', 'Stalled', 'ReachesLess'],
  ['an accepted template', { ...pending, wanted: 'old' }, 'ready', 'Done'],
  ['a named pod', { ...restart, replacing }, 'old, ready', 'Evicting'],
  ['a named pod', { ...restart, replacing }, 'ending, ready', 'Replacing'],
  ['a named pod', { ...restart, replacing }, 'ready', 'Proving'],
];

for (const [what, stored, state, expected, stalledReason = null] of cases)
  test(`with ${what}, a group whose pod is "${state}" is ${expected}`, () => {
    const record = readRolloutRecord({ data: { 'rollout.json': JSON.stringify(stored) } });
    const group = podsOfGroup('a', [state]);
    const labels = { [TEMPLATE_LABEL]: state.startsWith('old') ? 'old' : 'new' };
    for (const { metadata } of group.pods) Object.assign(metadata.labels ?? {}, labels);
    assert.equal(phaseOf({ ...group, record, stalledReason }), expected);
  });
