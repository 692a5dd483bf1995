import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { type AssignmentDocument, encodeAssignment } from '../../../common/assignment/document.ts';
import { cdnName, groupName, monitorName } from '../../../common/ids.ts';
import { recordingLog } from '../../../common/kube/testing/harness.ts';
import { testFolder } from '../../../common/testing/folders.ts';
import { until } from '../../../common/testing/waiting.ts';
import { AssignmentSources } from './sources.ts';

const document = (revision: number): AssignmentDocument => ({
  version: 1,
  revision,
  cdn: cdnName('cdn1'),
  group: groupName('emea'),
  redundancy: 'All',
  groups: [{ name: groupName('emea'), cachegroups: [], members: [] }],
  handovers: [],
  failovers: [],
});

async function sourcesOf(t: TestContext, uses: { file?: boolean; configMap?: string }) {
  const directory = testFolder(t);
  const file = path.join(directory, 'assignment.json');
  const errors: string[] = [];
  let accepted = 0;
  const sources = new AssignmentSources({
    self: monitorName('emea-0'),
    settings: () => ({
      assignmentFile: uses.file === true ? file : null,
      assignmentConfigMap: uses.configMap ?? null,
      serviceAccountDir: directory,
      leaseDurationMs: 10_000,
    }),
    cdn: () => null,
    userAgent: 'test/1',
    startedMs: 0,
    log: recordingLog(),
    onError: (message) => void errors.push(message),
    onAccepted: () => {
      accepted += 1;
    },
    report: () => null,
  });
  t.after(() => sources.stop());
  const write = (revision: number) => writeFile(file, encodeAssignment(document(revision)));
  return { sources, errors, write, accepted: () => accepted };
}

describe('the sources of assignments', () => {
  test('are not used by a monitor that follows the snapshot', async (t) => {
    const { sources } = await sourcesOf(t, {});
    await sources.watch();
    assert.deepEqual([sources.isConfigured, sources.waitingReason], [false, null]);
  });

  test('put the highest revision in force, whichever source brings it', async (t) => {
    const { sources, write, accepted } = await sourcesOf(t, { file: true });
    await write(3);
    await sources.watch();
    assert.deepEqual([sources.current?.document.revision, sources.current?.source], [3, 'file']);
    assert.equal(sources.offer(document(5), 'configmap').kind, 'accepted');
    await write(4);
    await until('the file is refused', () => sources.lastRefusal !== null);
    assert.match(sources.lastRefusal?.reason ?? '', /revision 4 is older than revision 5, which is in force/);
    assert.deepEqual([sources.current?.document.revision, accepted()], [5, 2]);
  });

  test('outside a cluster are the file only, and an error says so', async (t) => {
    const { sources, write, errors } = await sourcesOf(t, { file: true, configMap: 'emea' });
    await write(3);
    await sources.watch();
    assert.equal(sources.current?.document.revision, 3);
    assert.equal(errors.length, 1);
    assert.match(
      errors[0] ?? '',
      /from configmap is refused: assignment_config_map "emea" cannot be watched: KUBERNETES_SERVICE_HOST is not set.*; revision 3 stays in force/,
    );
  });

  test('say what they wait for', async (t) => {
    const { sources } = await sourcesOf(t, { file: true });
    assert.equal(
      sources.waitingReason,
      'service still starting, no assignment document is in force: none has been read yet',
    );
    await sources.watch();
    assert.match(sources.waitingReason ?? '', /assignment\.json cannot be read: ENOENT/);
  });
});
