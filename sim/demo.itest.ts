import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { suite, type TestContext, test } from 'node:test';
import { testFolder } from '../common/testing/folders.ts';
import { isFullRun } from '../common/testing/full-run.ts';
import { until } from '../common/testing/waiting.ts';
import { freePort } from './listening.ts';

interface Ended {
  readonly code: number | null;
  readonly output: string;
  readonly leftBehind: readonly string[];
  readonly port: number;
}

/** Runs the demo with a fake monitor. `onOutput` may act on what it has printed so far. */
async function runDemo(
  t: TestContext,
  {
    form = ['--legacy'],
    args = [],
    env = {},
    onOutput,
  }: { form?: string[]; args?: string[]; env?: Record<string, string>; onOutput?: Watch },
): Promise<Ended> {
  const folder = testFolder(t);
  const script = join(import.meta.dirname, 'demo.ts');
  const monitor = join(import.meta.dirname, 'testing', 'fake-monitor.ts');
  const child = spawn(
    process.execPath,
    [script, '--monitor', monitor, '--port', String(await freePort()), ...form, ...args],
    {
      env: { ...process.env, TMPDIR: folder, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  );
  t.after(() => child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk: Buffer) => {
      output += chunk.toString();
      onOutput?.(output, (signal) => child.kill(signal));
    });
  }
  return new Promise((resolve) => {
    child.once('close', (code) => {
      const shown = Number(/starting at http:\/\/127\.0\.0\.1:(\d+)/.exec(output)?.[1]);
      resolve({ code, output, leftBehind: readdirSync(folder), port: shown });
    });
  });
}

type Watch = (output: string, kill: (signal: NodeJS.Signals) => void) => void;

/** Requests each command once, when the output has the text beside it, and sends Ctrl-C at the text `last`. */
function script(commands: readonly (readonly [text: string, command: string])[], last: string): Watch {
  let asked = 0;
  return (output, kill) => {
    const [text, command] = commands[asked] ?? [];
    if (text !== undefined && output.includes(text)) {
      asked++;
      const url = /curl (\S+)\/next/.exec(output)?.[1];
      // The demo may end before it has answered.
      fetch(`${url}/${command}`)
        .then((answer) => answer.text())
        .catch(() => {});
    }
    if (output.includes(last)) kill('SIGINT');
  };
}

/** Waits until the port is free again, as it is when the monitor has ended. */
const monitorIsGone = (port: number): Promise<void> =>
  until(`the monitor at port ${port} has ended`, async () => {
    try {
      await (await fetch(`http://127.0.0.1:${port}/publish/CrStates`)).arrayBuffer();
      return false;
    } catch {
      return true;
    }
  });

suite('demo with one monitor', { concurrency: true }, () => {
  test('--seconds ends it with exit code 0 and leaves no files behind', async (t) => {
    const { code, output, leftBehind, port } = await runDemo(t, { args: ['--seconds', '1'] });
    assert.equal(code, 0, output);
    assert.match(output, /66 caches in 15 cachegroups/);
    assert.match(output, /publish\/CrStates/);
    assert.match(output, / counts +66 caches, 66 available/);
    assert.ok(!output.includes('\x1b'), 'a pipe gets no escape sequences');
    assert.deepEqual(leftBehind, []);
    await monitorIsGone(port);
  });

  test('when it is killed by SIGKILL, the monitor ends too', async (t) => {
    const { port } = await runDemo(t, {
      onOutput: (text, kill) => text.includes('counts ') && kill('SIGKILL'),
    });
    await monitorIsGone(port);
  });

  test('when the monitor dies, its last output is shown and the exit code is not 0', async (t) => {
    const { code, output, leftBehind } = await runDemo(t, { env: { FAKE_MONITOR_CRASH: 'any' } });
    assert.equal(code, 1);
    assert.match(output, /ended with exit code 3[\s\S]*simulated crash/);
    assert.deepEqual(leftBehind, []);
  });

  // The demo with groups ends in the same way.
  if (isFullRun) {
    test('Ctrl-C ends everything', async (t) => {
      const { code, output, leftBehind, port } = await runDemo(t, {
        onOutput: (text, kill) => text.includes('counts ') && kill('SIGINT'),
      });
      assert.equal(code, 0, output);
      assert.deepEqual(leftBehind, []);
      await monitorIsGone(port);
    });
  }
});

suite('demo with groups', { concurrency: true }, () => {
  const form: string[] = [];
  const pages = (output: string): number[] =>
    [...output.matchAll(/:(\d+)\/\s/g)].map(([, port]) => Number(port));

  test('starts three groups of two, follows every command, and Ctrl-C ends everything', async (t) => {
    const commands = [
      ['counts ', 'kill'],
      ['group apac is killed', 'back'],
      ['started again: apac', 'next'],
      ['fault    site tokyo loses power', 'resume'],
      ['resumed; site', 'pause'],
      ['paused; site', 'next'],
    ] as const;
    const onOutput = script(commands, 'repair   site');
    const { code, output, leftBehind } = await runDemo(t, { form, args: ['--paused'], onOutput });
    assert.equal(code, 0, output);
    assert.match(output, /66 caches in 15 cachegroups/);
    for (const group of ['amer', 'emea', 'apac']) assert.match(output, new RegExp(`${group} +http`));
    assert.equal(pages(output).length, 6);
    assert.deepEqual(leftBehind, []);
    for (const port of pages(output)) await monitorIsGone(port);
  });

  test('when a monitor crashes, its last output is shown and the exit code is not 0', async (t) => {
    const { code, output, leftBehind } = await runDemo(t, { form, env: { FAKE_MONITOR_CRASH: 'amer-0' } });
    assert.equal(code, 1);
    assert.match(output, /The monitor amer-0 ended with exit code 3[\s\S]*simulated crash/);
    assert.deepEqual(leftBehind, []);
  });

  // The other form and the other ending are tested above.
  if (isFullRun) {
    test('starts three groups of two, and --seconds ends all of them', async (t) => {
      const { code, output, leftBehind } = await runDemo(t, { form, args: ['--seconds', '1'] });
      assert.equal(code, 0, output);
      assert.match(output, /66 caches in 15 cachegroups/);
      for (const group of ['amer', 'emea', 'apac']) assert.match(output, new RegExp(`${group} +http`));
      assert.equal(pages(output).length, 6);
      assert.deepEqual(leftBehind, []);
      for (const port of pages(output)) await monitorIsGone(port);
    });
  }
});

// e2e/ui/slow/sites.itest.ts runs it with real monitors.
test('the demo with sites says that it needs openssl', async (t) => {
  const { code, output, leftBehind } = await runDemo(t, { form: ['--sites'], env: { PATH: '/nonexistent' } });
  assert.equal(code, 1);
  assert.match(output, /^--sites needs openssl/);
  assert.deepEqual(leftBehind, []);
});

suite('the demo of overload', { concurrency: true }, () => {
  const form = ['--overload'];

  test('kills a cache in each cachegroup', async (t) => {
    const { code, output } = await runDemo(t, {
      form,
      onOutput: script([['Ctrl-C quits', 'next']], ' die\n'),
    });
    assert.equal(code, 0, output);
    assert.match(output, /edge-new-york-04 and edge-london-04 die/);
  });

  test('ends after --seconds with the totals', async (t) => {
    const { code, output, leftBehind, port } = await runDemo(t, { form, args: ['--seconds', '1'] });
    assert.equal(code, 0, output);
    assert.match(output, /total +new-york: \d+ % of the demand carried/);
    assert.deepEqual(leftBehind, []);
    await monitorIsGone(port);
  });
});
