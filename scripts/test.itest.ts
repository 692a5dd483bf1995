import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { after, describe, test } from 'node:test';
import { testFolder } from '../common/testing/folders.ts';
import { until } from '../common/testing/waiting.ts';
import { type Job, program, testFiles, withVariables } from './jobs.ts';
import type { TestResult } from './result-reporter.ts';

const runner = path.join(import.meta.dirname, 'test.ts');
const folder = testFolder({ after });

/** Only these, so that the settings of this run do not reach the inner one. */
const environment = { PATH: process.env['PATH'] };

/** Writes a test file. In it, `isFirst` is true only in the first run, and `note` appends to `FILE.notes`. */
function fixture(text: string, name = 'a.test.ts'): string {
  const file = path.join(fs.mkdtempSync(path.join(folder, 'case-')), name);
  const start = `import { spawn } from 'node:child_process';
    import fs from 'node:fs';
    import { after, describe, test } from 'node:test';
    const isFirst = !fs.existsSync('${file}.notes');
    const note = (text) => fs.appendFileSync('${file}.notes', text);
    const fail = () => { throw new Error('expected'); };
    note('');`;
  fs.writeFileSync(file, `${start}\n${text}`);
  return file;
}

const notes = (file: string): string => fs.readFileSync(`${file}.notes`, 'utf8');

function run(file: string, more: NodeJS.ProcessEnv = {}): Promise<{ status: unknown; output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [runner, file], { env: { ...environment, ...more } }, (error, output) =>
      resolve({ status: error === null ? 0 : error.code, output }),
    );
  });
}

async function runJob(job: Job, more: NodeJS.ProcessEnv = {}) {
  const results: TestResult[] = [];
  const output = await job.run({ environment: { ...environment, ...more } }, (result) =>
    results.push(result),
  );
  return { results, output };
}

/** Waits until the process is gone or a zombie. */
const untilEnded = (pid: string): Promise<void> =>
  until(`the end of process ${pid}`, async () => {
    const stat = await fs.promises.readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
    return stat === '' || stat.includes(') Z ');
  });

describe('a run fails, and names the file at its end, for', () => {
  const broken = {
    'a failed test': `test('a', () => {}); test('b', fail);`,
    'a failed subtest': `test('a', (t) => t.test('b', fail));`,
    'one failed test of two with the same name': `test('a', () => {}); test('a', fail);`,
    'a failed hook of a suite': `describe('s', () => { after(fail); test('a', () => {}); });`,
    'a failed hook of a file': `after(fail); test('a', () => {});`,
    'a suite that throws': `test('a', () => {}); describe('s', fail);`,
    'an error after the last test': `test('a', () => { setTimeout(fail, 50); });`,
    'a syntax error': 'syntax error',
    'a file without tests': '',
    'an exit with status 0': `test('a', () => {}); test('b', () => process.exit(0));`,
    'a crash': `test('a', () => process.kill(process.pid, 'SIGKILL'));`,
    'a quick test that would pass a second run': `test('a', () => isFirst && fail());`,
  };
  for (const [what, text] of Object.entries(broken)) {
    test(what, async () => {
      const { status, output } = await run(fixture(text));
      assert.equal(status, 1, output);
      assert.match(
        output,
        /\nFAILED: .*a\.test\.ts: .*\n {2}repeat with: SEED=1 npm test -- \S+a\.test\.ts\n\d passed, [12] failed\n$/,
      );
    });
  }
});

for (const text of [
  `test('a', { skip: 'no etcd' }, fail);`,
  `describe('s', { skip: 'no etcd' }, () => test('a', fail));`,
]) {
  test(`a skip fails the run only with ALL_MUST_RUN=yes: ${text}`, async () => {
    const { status, output } = await run(fixture(text));
    assert.equal(status, 0);
    assert.match(output, /SKIPPED: 1 tests: no etcd\n0 passed, 0 failed, 1 skipped\n$/);
    assert.equal((await run(fixture(text), { ALL_MUST_RUN: 'yes' })).status, 1);
  });
}

describe('a failed file that starts programs runs again, whole, and', () => {
  const cases = [
    ['passes if that run is clean', '', 0, /NEEDED A SECOND RUN: .*: b\n.*\n2 passed, 0 failed\n$/],
    [
      'fails if another test fails then',
      'fail()',
      1,
      /SECOND RUN: .*: b\n.*\nFAILED: .*: a\n.*\n1 passed, 1 failed\n$/,
    ],
    ['fails if it exits then', 'process.exit(0)', 1, /\nFAILED: .*: the process crashed/],
  ] as const;
  for (const [what, inSecondRun, expected, summary] of cases) {
    test(what, async () => {
      const text = `test('a', () => { note('a'); if (!isFirst) { ${inSecondRun} } });
        test('b', () => isFirst && fail());`;
      const file = fixture(text, 'a.itest.ts');
      const { status, output } = await run(file);
      assert.deepEqual([status, notes(file)], [expected, 'aa']);
      assert.match(output, summary);
    });
  }
});

test('a failure shows with its command and its error while the file still runs', async (t) => {
  const file = fixture(`describe('s', () => {
    test('a', fail);
    test('b', () => new Promise(() => setInterval(() => {}, 99)));
  });`);
  const child = spawn(process.execPath, [runner, file], { env: { ...environment, FULL: 'yes', SEED: '7' } });
  t.after(() => child.kill());
  let output = '';
  child.stdout.on('data', (chunk) => {
    output += chunk;
  });
  const expected = `: a\n  repeat with: FULL=yes SEED=7 npm test -- ${file}\n    Error: expected\n`;
  await until('the failure to show', () => output.includes(expected));
});

test('the command for a failure names only the file of the test', () => {
  const job = testFiles('two', ['a.test.ts', 'b.test.ts']);
  assert.equal(job.commandFor(path.resolve('b.test.ts')), 'npm test -- b.test.ts');
  assert.equal(job.commandFor(path.resolve('helper.ts')), 'npm test -- a.test.ts b.test.ts');
});

test('properties get the same cases in every run and retry, and new ones with FULL=yes', async () => {
  const draw = async (more: NodeJS.ProcessEnv): Promise<string> => {
    const file = fixture(
      `import * as fc from '${import.meta.resolve('fast-check')}';
      test('a', async () => { note(await fc.sample(fc.integer(), 9) + ' '); fail(); });`,
      'a.itest.ts',
    );
    await run(file, more);
    const [first = '', retry] = notes(file).split(' ');
    assert.equal(retry, first);
    return first;
  };
  assert.equal(await draw({}), await draw({}));
  assert.notEqual(await draw({ FULL: 'yes' }), await draw({ FULL: 'yes' }));
});

test('a file that leaves a process running still ends, loses no result, and the process is killed', async () => {
  const file = fixture(`for (let i = 0; i < 200; i++) test('x'.repeat(500) + i, () => {});
    test('a', () => note(String(spawn('sleep', ['600'], { stdio: 'inherit' }).pid)));`);
  const { status, output } = await run(file);
  assert.equal(status, 0);
  assert.match(output, /\n201 passed, 0 failed\n$/);
  await untilEnded(notes(file));
});

for (const body of ['{ for (;;); }', 'new Promise(() => {})']) {
  test(`a test that hangs is ended, and fails: ${body}`, async () => {
    const job = testFiles('hangs', [fixture(`test('a', () => ${body});`)], { limitMs: 2000 });
    const { results, output } = await runJob(job);
    assert.match(output, /ENDED: .* was still running after 2 s/);
    assert.equal(results.at(-1)?.outcome, 'failed');
  });
}

test('tests that are left out do not count as skipped', async () => {
  const file = fixture(`test('a', async (t) => { await t.test('slow 1', fail); }); test('slow 2', fail);`);
  const { results } = await runJob(testFiles('some', [file], { without: ['slow 1', 'slow 2'] }));
  assert.deepEqual(results, [{ name: 'a', file, outcome: 'passed' }]);
});

for (const [script, outcomes] of [
  ['true', 'passed'],
  ['exit 1', 'failed'],
  ['echo 1 passed, 0 failed; exit 1', 'passed,failed'],
  ['echo 2 passed, 1 failed, 1 skipped', 'passed,passed,failed,skipped'],
] as const) {
  test(`the program "${script}" counts as ${outcomes}`, async () => {
    const { results } = await runJob(program('shell', ['/bin/sh', '-c', script]));
    assert.equal(results.map(({ outcome }) => outcome).join(), outcomes);
  });
}

test('a file that runs alone ends before the others start', () => {
  const alone = fixture(
    `test('a', () => new Promise((end) => setTimeout(end, 2000))); after(() => note('ended'));`,
  );
  fs.writeFileSync(alone, `// Runs alone: it is a test.\n${fs.readFileSync(alone, 'utf8')}`);
  const other = fixture(`note('saw ' + fs.readFileSync('${alone}.notes')); test('b', () => {});`);
  const { stdout } = spawnSync(process.execPath, [runner, other, alone], {
    env: environment,
    encoding: 'utf8',
  });
  assert.equal(notes(other), 'saw ended');
  assert.doesNotMatch(stdout, /SECOND RUN/);
});

test('a job gets its variables in addition to those of the run', async () => {
  const job = withVariables({ A: 'job' }, program('shell', ['/bin/sh', '-c', 'echo $A $B']));
  const { output } = await runJob(job, { A: 'run', B: 'run' });
  assert.deepEqual([job.name, output], ['A=job shell', 'job run\n']);
  assert.match(job.commandFor(''), /^A=job npx /);
});

test('test:all continues after a part that fails or is unknown, and ends with a summary', () => {
  const runAll = (...parts: readonly string[]) =>
    spawnSync(process.execPath, [path.join(import.meta.dirname, 'test-all.ts'), ...parts], {
      env: environment,
      encoding: 'utf8',
    });
  const passing = fixture(`test('a', () => {});`);
  assert.equal(runAll(passing).status, 0);
  const { status, stdout } = runAll(fixture(`test('b', fail);`), 'typo', passing);
  assert.equal(status, 1);
  assert.match(stdout, /=== summary, SEED=1\n✖ .*: 0 passed, 1 failed\n +FAILED: .*: b\n/);
  assert.match(stdout, /\n✖ .* typo: no result\n✔ .*: 1 passed, 0 failed\n$/);
});

test('Ctrl-C ends the running tests', async (t) => {
  const file = fixture(
    `test('a', () => { note(String(process.pid)); return new Promise(() => setInterval(() => {}, 99)); });`,
  );
  const child = spawn(process.execPath, [runner, file], { stdio: 'ignore', env: environment });
  t.after(() => child.kill());
  await until('the test to start', () => fs.existsSync(`${file}.notes`) && notes(file) !== '');
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'close'), [130, null]);
  await untilEnded(notes(file));
});
