/**
 * SIGUSR1 makes Node.js open its debugger, unless the program or an option prevents it. Log rotation often
 * sends this signal.
 */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../monitor/testing/servers.ts';
import { readProjectFile } from '../../scripts/project-files.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { OperatorProcess } from '../api/operator-process.ts';

const debuggerMessage = /debugger|inspector/i;

describe('SIGUSR1', { concurrency: 2 }, () => {
  it('makes the monitor reopen its logs, and opens no debugger', async (t) => {
    const cdn = await SimulatedCdn.start({ world: { edges: 2 } });
    t.after(() => cdn.close());
    const folder = await MonitorFolder.create(t, cdn);
    const log = join(folder.path, 'error.log');
    folder.write({ monitor: { log_location_error: log } });
    const child = folder.start(t);
    await folder.untilOpen(child);
    renameSync(log, `${log}.1`);
    child.signal('SIGUSR1');
    await until('it has reopened the log', () => !child.running || existsSync(log));
    assert.equal(await folder.statusOf('/publish/CrStates'), 200);
    child.signal('SIGTERM');
    assert.deepEqual(await child.ended, { code: 0, signal: null });
    assert.doesNotMatch(child.stderr, debuggerMessage);
  });

  it('does nothing to the operator', async (t) => {
    const { operator, log } = await startOperator(t);
    const isServing = async (): Promise<boolean> =>
      (await fetch(`${operator.url}/healthz`).catch(() => null))?.status === 200;
    await until('it serves', async () => !operator.running || (await isServing()));
    process.kill(operator.pid, 'SIGUSR1');
    for (let answers = 0; answers < 10; answers++) assert.ok(await isServing());
    await operator.stop();
    assert.doesNotMatch(readFileSync(log, 'utf8'), debuggerMessage);
  });
});

describe('SIGUSR1 before the program handles it', { concurrency: 2 }, () => {
  it('opens no debugger in the image', async (t) => {
    const [, options = ''] =
      /^ENTRYPOINT \["\/usr\/local\/bin\/node", (.*)\]$/m.exec(readProjectFile('Dockerfile')) ?? [];
    const { child, stderr } = await startIdle(t, JSON.parse(`[${options}]`));
    child.kill('SIGUSR1');
    await until('it is blocked', () => isPending(child, 10));
    assert.equal(stderr(), '');
  });

  it('opens no debugger in the service of the package', async (t) => {
    const launcher = readProjectFile('packages/launcher');
    const [, option = ''] = /^exec \S+\/node (--\S+) /m.exec(launcher) ?? [];
    const { child, stderr } = await startIdle(t, [option]);
    child.kill('SIGUSR1');
    await until('Node.js has tried to open it', () => stderr().includes('\n'));
    assert.match(stderr(), /^Starting inspector on \S+ failed: address not available\n/);
  });
});

/** An operator whose API server and Traffic Ops answer every request with 503. */
async function startOperator(t: TestContext): Promise<{ operator: OperatorProcess; log: string }> {
  const logFolder = testFolder(t);
  const kubeconfig = join(logFolder, 'kubeconfig');
  const down = await httpServer(t, (_request, response) => response.writeHead(503).end());
  const server = `http://127.0.0.1:${down.port}`;
  const config = {
    clusters: [{ name: 'none', cluster: { server } }],
    users: [{ name: 'none', user: {} }],
    contexts: [{ name: 'none', context: { cluster: 'none', user: 'none' } }],
    'current-context': 'none',
  };
  writeFileSync(kubeconfig, JSON.stringify(config));
  const place = { kubeconfig, namespace: 'cdn', identity: 'operator', logFolder };
  const operator = await OperatorProcess.start({ ...place, trafficOpsUrl: server });
  t.after(() => operator.kill());
  return { operator, log: join(logFolder, 'operator.log') };
}

interface Idle {
  readonly child: ChildProcess;
  readonly stderr: () => string;
}

/** Starts Node.js with these options and a program that handles no signals. */
async function startIdle(t: TestContext, options: readonly string[]): Promise<Idle> {
  const child = spawn(
    process.execPath,
    [...options, '--eval', 'console.log(); setInterval(() => {}, 1000)'],
    {
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  );
  t.after(() => child.kill('SIGKILL'));
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => {
    stderr += chunk.toString();
  });
  await once(child.stdout, 'data');
  return { child, stderr: () => stderr };
}

/** Returns true if the signal is pending because the process blocks it. */
function isPending(child: ChildProcess, signal: number): boolean {
  const [, pending = '0'] =
    /^ShdPnd:\s*(\w+)$/m.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8')) ?? [];
  return (BigInt(`0x${pending}`) & (1n << BigInt(signal - 1))) !== 0n;
}
