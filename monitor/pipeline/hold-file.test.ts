import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { ProtectedCdn } from '../peers/testing/protected-cdn.ts';
import { lifetimeOf } from '../testing/links.ts';
import { HoldFile } from './hold-file.ts';
import { ProtectionLoop } from './protection-loop.ts';

function setUp(t: TestContext, name = 'tmconfig.backup') {
  const folder = testFolder(t);
  const warnings: string[] = [];
  const open = () => new HoldFile(() => join(folder, name), { warning: (text) => void warnings.push(text) });
  return { folder, warnings, open };
}

const withHold = () =>
  new ProtectedCdn({ maxHoldMs: 120_000 })
    .set(['a0'], { answer: 'overloaded' })
    .run(1)
    .set(['a0'], { answer: 'good' });

it('a monitor without peers continues its hold after a restart', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const { open, warnings } = setUp(t);
  const cdn = withHold();
  const before = cdn.run(1).status('a0');
  await new ProtectionLoop(cdn.first.states.tracked, cdn.first.combined, open(), () => 0).stop();
  const { states, combined } = cdn.restart(0);
  const protectionLoop = new ProtectionLoop(states.tracked, combined, open(), () => 0);
  await protectionLoop.start(lifetimeOf(t));
  protectionLoop.restoreHolds();
  assert.deepEqual([cdn.run(2).down, cdn.status('a0'), warnings], [['a0'], before, []]);
  assert.equal(cdn.runUntil('a0', true), 6);
});

it('a monitor without holds writes no file', async (t) => {
  const { folder, open } = setUp(t);
  const file = open();
  await file.read();
  await file.save(new ProtectedCdn({ maxHoldMs: 120_000 }).first.states.tracked.sorted);
  assert.deepEqual(readdirSync(folder), []);
});

it('a file of version 1 is read, and any other is ignored with a warning', async (t) => {
  const { folder, open, warnings } = setUp(t);
  const read = (text: string) => {
    writeFileSync(join(folder, 'tmconfig.backup.holds'), text);
    return open().read();
  };
  const good =
    '\uFEFF{"version":1,"holds":[{"cache":"a0","errors":null,"count":2,"firstMs":1,"untilMs":5}]}\r\n';
  assert.deepEqual(
    await read(good),
    new Map([[cacheName('a0'), { errors: null, count: 2, firstMs: 1, untilMs: 5 }]]),
  );
  for (const bad of ['', '{"version":2}', '{"version":1,"holds":[{"untilMs":"x"}]}'])
    assert.equal((await read(bad)).size, 0);
  assert.equal(
    warnings.filter((text) => /^cannot read the holds in .*tmconfig\.backup\.holds: /.test(text)).length,
    3,
  );
});

it('a folder that is missing gives one warning', async (t) => {
  const { open, warnings } = setUp(t, 'missing/tmconfig.backup');
  const [file, cdn] = [open(), withHold()];
  await file.save(cdn.first.states.tracked.sorted);
  await file.save(cdn.set(['a1'], { answer: 'overloaded' }).run(1).first.states.tracked.sorted);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? '', /^cannot write the holds to .*; they stay in force/);
});
