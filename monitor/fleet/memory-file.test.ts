import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { MemoryFile } from './memory-file.ts';

/** As 0.6.0 writes it. Later releases must open it. */
const STORED =
  '{"version":1,"states":[{"cachegroup":"paris","reached":["ipv4"],"roundTripMs":12,"ipv4":["edge-1","edge-2"],"ipv6":["edge-2"]}]}';

const PARIS = {
  reached: ['ipv4'],
  roundTripMs: 12,
  available: { ipv4: new Set(['edge-1', 'edge-2']), ipv6: new Set(['edge-2']) },
};

async function restored(t: TestContext, text: string | null) {
  const folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'memory-'));
  t.after(folder.remove);
  const backup = path.join(folder.path, 'tmconfig.backup');
  if (text !== null) fs.writeFileSync(`${backup}.states`, text);
  const [inputs, warnings]: [unknown[], string[]] = [[], []];
  const verdicts = {
    run: (input: unknown) => inputs.push(input),
    known: { memory: { collect: () => new Map([['paris', PARIS]]) } },
  };
  const mode = { verdicts, refusal: null as string | null };
  const parts = { mode, combined: { revision: 1, sorted: [] }, gate: { notReadyReason: () => null } };
  const file = new MemoryFile(parts as never, () => backup, { warning: (line) => void warnings.push(line) });
  await file.read();
  file.restore();
  return { file, mode, inputs, warnings, stored: () => fs.readFileSync(`${backup}.states`, 'utf8') };
}

it('the last states of 0.6.0 open', async (t) => {
  const { inputs, warnings } = await restored(t, STORED);
  assert.deepEqual(
    [inputs, warnings],
    [[{ kind: 'remembered', cachegroups: new Map([['paris', PARIS]]) }], []],
  );
});

it('the last states are written in that format', async (t) => {
  const { file, stored } = await restored(t, null);
  await file.save();
  assert.deepEqual(JSON.parse(stored()), JSON.parse(STORED));
});

it('a damaged file causes a warning, and a monitor that refuses routers writes none', async (t) => {
  const { file, mode, inputs, warnings, stored } = await restored(t, '{"version"');
  assert.deepEqual(inputs, [{ kind: 'remembered', cachegroups: new Map() }]);
  assert.match(warnings.join(), /tmconfig.backup.states.*503/);
  mode.refusal = 'it is cut off';
  await file.save();
  assert.equal(stored(), '{"version"');
});
