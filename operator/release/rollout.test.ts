import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { collectionPath, type KubeObject } from '../../common/kube/objects.ts';
import { fakeApi, NAMESPACE } from '../../common/kube/testing/harness.ts';
import { GROUPS } from '../kube/kinds.ts';
import { RETIRED_ANNOTATION } from '../resources/names.ts';
import { checkRollout, waitForGroups } from './rollout.ts';

interface State {
  /** The condition that is true, if any. */
  readonly is?: 'Ready' | 'Reconciling' | 'Stalled';
  readonly reason?: string;
  readonly status?: object;
  readonly spec?: object;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Runs a command while one group is in `stateAt(seconds)`. Returns the time and the last line or the error. */
async function run(t: TestContext, command: typeof waitForGroups, stateAt: (seconds: number) => State) {
  const { server, api } = await fakeApi(t);
  let nowMs = 0;
  const update = (): void => {
    const { is, reason = 'Why', status, spec, annotations } = stateAt(nowMs / 1000);
    const conditions = ['Ready', 'Reconciling', 'Stalled'].map((type) => ({
      type,
      status: type === is ? 'True' : 'False',
      reason,
      message: 'the cause',
    }));
    server.objects.put(collectionPath(GROUPS, NAMESPACE), {
      metadata: { name: 'emea', namespace: NAMESPACE, generation: 1, annotations },
      spec: { cdn: 'cdn1', ...spec },
      status: { observedGeneration: 1, operatorSettingsHash: 'new', conditions, ...status },
    } as KubeObject);
  };
  update();
  const clock = {
    now: () => nowMs,
    async sleep(ms: number) {
      nowMs += ms;
      update();
    },
  };
  let last = '';
  const log = (line: string): void => {
    last = line;
  };
  await command({
    api,
    namespace: NAMESPACE,
    cdn: 'cdn1',
    settingsHash: 'new',
    deadlineMs: 20_000,
    clock,
    log,
  }).catch((error: Error) => log(`failed: ${error.message}`));
  return `${nowMs / 1000} s: ${last}`;
}

const ready: State = { is: 'Ready' };
const stalled: State = { is: 'Stalled' };
const advancing = (seconds: number): State => ({
  is: 'Reconciling',
  status: { lastProgressTime: `${Math.floor(seconds / 15)}` },
});

const cases: readonly (readonly [string, (seconds: number) => State, wait: RegExp, check: RegExp])[] = [
  ['gets ready', (s) => (s < 5 ? advancing(s) : ready), /^5 s: all groups/, /^5 s: no rollout/],
  ['is stalled', () => stalled, /^10 s: failed: .*\nemea: Why: the cause\n/, /^10 s: failed: .*stalled/],
  ['is stalled only briefly', (s) => (s < 9 ? stalled : ready), /^9 s: all groups/, /^9 s: no rollout/],
  ['rolls out slowly', advancing, /^20 s: failed: groups are not ready after 20 s/, /^30 s: .*still making/],
  ['stops advancing', (s) => advancing(Math.min(s, 15)), /^20 s: failed/, /^35 s: failed: .*no progress/],
  ['has a dead monitor', () => ({}), /^20 s: failed: .*\nemea: Why/, /^0 s: no rollout/],
  ['has a spec problem', () => ({ ...stalled, reason: 'SpecProblem' }), /^10 s: failed/, /^0 s: no rollout/],
  ['is paused', () => ({ ...stalled, spec: { paused: true } }), /^0 s: all groups/, /^0 s: no rollout/],
  [
    'is of another CDN',
    () => ({ ...stalled, spec: { cdn: 'other' } }),
    /^0 s: all groups/,
    /^0 s: no rollout/,
  ],
  [
    'was last reported by the previous operator',
    () => ({ ...ready, status: { operatorSettingsHash: 'old' } }),
    /^20 s: failed: .*\nemea: NotObserved/,
    /^20 s: failed: .*\nemea: NotObserved/,
  ],
  [
    'was stalled before its change',
    (s) => (s < 15 ? { ...stalled, status: { observedGeneration: 0 } } : ready),
    /^15 s: all groups/,
    /^15 s: no rollout/,
  ],
];

for (const [what, stateAt, wait, check] of cases) {
  test(`the wait and the test of a group that ${what}`, async (t) => {
    assert.match(await run(t, waitForGroups, stateAt), wait);
    assert.match(await run(t, checkRollout, stateAt), check);
  });
}

test('the wait lasts until a retired group is deleted, and fails early only because of its successors', async (t) => {
  const waitWith = (state: State) =>
    run(t, waitForGroups, () => ({ ...state, annotations: { [RETIRED_ANNOTATION]: 'true' } }));
  for (const state of [ready, stalled])
    assert.match(await waitWith(state), /^20 s: failed: .*\nemea: HandingOver/);
  assert.match(
    await waitWith({ ...stalled, reason: 'SuccessorReachesLess' }),
    /^10 s: failed: .*\nemea: SuccessorReachesLess/,
  );
});
