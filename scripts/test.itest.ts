import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { type JobRun, runJobs, testFiles } from './jobs.ts';
import { countResults } from './test-results.ts';

/** Runs these test files, each in a process of its own. */
async function runFiles(
  t: { after(action: () => void): void },
  texts: readonly string[],
): Promise<readonly JobRun[]> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-runner-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const jobs = texts.map((text, index) => {
    const file = path.join(folder, `${index}.test.mjs`);
    fs.writeFileSync(file, `import { after, describe, test } from 'node:test';\n${text}`);
    return testFiles(String(index), [file]);
  });
  // Drop this variable, or Node treats the inner run as part of this one.
  const { NODE_TEST_CONTEXT: _, ...environment } = process.env;
  return runJobs(jobs, jobs.length, { environment });
}

test('Ctrl-C ends all running jobs, and no other one starts', async (t) => {
  const program = path.join(import.meta.dirname, 'test.ts');
  const child = spawn(process.execPath, [program, 'check'], { stdio: ['ignore', 'pipe', 'ignore'] });
  t.after(() => child.kill('SIGKILL'));
  let output = '';
  // Signal only once, because an exiting process has no signal handlers.
  child.stdout.once('data', () => child.kill('SIGINT'));
  child.stdout.on('data', (text: Buffer) => {
    output += text;
  });
  assert.deepEqual(await once(child, 'close'), [130, null]);
  assert.ok(output.endsWith('\n0 passed, 0 failed\n'), output);
});

test('a file whose tests leave something open still ends, and no result is lost', async (t) => {
  const text = `for (let i = 0; i < 200; i++) test('x'.repeat(500) + i, () => {});
    test('fails', () => { setInterval(() => {}, 1000); throw new Error('expected'); });`;
  for (const { results } of await runFiles(t, [text, text, text])) {
    assert.deepEqual(countResults(results), { passed: 200, failed: 1, skipped: 0 });
  }
});

test('if a process of several files ends early, all of them run again', async (t) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-runner-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const files = ['1', '2'].map((name) => path.join(folder, `${name}.test.mjs`));
  for (const file of files) {
    fs.writeFileSync(file, `import { test } from 'node:test';\ntest('a', () => process.exit(0));`);
  }
  const job = testFiles('two', files);
  const { NODE_TEST_CONTEXT: _, ...environment } = process.env;
  const { results } = await job.run({ environment });
  assert.equal(job.repeat(results.filter(({ outcome }) => outcome === 'failed')).length, 2);
});

test('skipped suites, failed hooks and broken files are counted', async (t) => {
  const runs = await runFiles(t, [
    `describe('s', { skip: 'no etcd' }, () => { test('a', () => {}); test('b', () => {}); });`,
    `describe('s', () => { after(() => { throw new Error('expected'); }); test('a', () => {}); });`,
    `process.exit(0);`,
    `test('a', () => process.exit(0));`,
    `test('a', () => {}); test('b', () => process.exit(0));`,
    `syntax error`,
  ]);
  const counts = new Map(runs.map(({ job, results }) => [job.name, countResults(results)]));
  assert.deepEqual(counts.get('0'), { passed: 0, failed: 0, skipped: 1 });
  assert.deepEqual(counts.get('1'), { passed: 1, failed: 1, skipped: 0 });
  for (const broken of ['2', '3', '4', '5']) assert.equal(counts.get(broken)?.failed, 1, broken);
});
