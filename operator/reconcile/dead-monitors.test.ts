import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { cdnName } from '../../common/ids.ts';
import { collectionPath, type KubeObject, type Stored } from '../../common/kube/objects.ts';
import { Store } from '../../common/kube/store.ts';
import type { Fault } from '../../common/kube/testing/fake-api-server.ts';
import { fakeApi, recordingLog } from '../../common/kube/testing/harness.ts';
import { beforeConnected } from '../../common/testing/slow-server.ts';
import type { OperatorLog } from '../config/log.ts';
import { PODS, type PodObject } from '../kube/kinds.ts';
import { Liveness } from '../leases/liveness.ts';
import { DeadMonitors } from './dead-monitors.ts';

const PATH = collectionPath(PODS, 'cdn');
/** Nothing listens on this address. */
const NOWHERE = '127.99.0.1';
/** The port is fixed, so each process has its own addresses. */
const OWN = `127.${100 + (process.pid % 100)}.${process.pid % 251}`;
const SOMEWHERE = `${OWN}.2`;
const SILENT = `${OWN}.3`;

const report = {
  renewTime: 't1',
  appliedRevision: 1,
  polledRevision: 1,
  ready: true,
  notReadyReason: '',
  unpolled: 0,
  trafficOpsProblem: '',
  unreachable: null,
};

interface Case {
  /** Members with stale Leases; those of others are fresh. */
  readonly dead: readonly string[];
  readonly neverLived?: readonly string[];
  readonly ready?: 'True' | 'False';
  readonly podIP?: string;
  /** If true, each monitor belongs to a CDN of its own. */
  readonly apart?: boolean;
  /** The time of the check. The dead members last renewed at 0. */
  readonly atMs?: number;
  /** The time of the others' last renewal. */
  readonly silentFromMs?: number;
  /** The API server's reaction to requests. */
  readonly fault?: Fault;
}

async function looked(
  t: TestContext,
  {
    dead,
    neverLived = [],
    ready = 'True',
    podIP = NOWHERE,
    apart = false,
    atMs = 20_000,
    silentFromMs = atMs,
    fault,
  }: Case,
) {
  const { server, api } = await fakeApi(t);
  if (fault !== undefined) server.fault = () => fault;
  const pods = new Store<PodObject>();
  const liveness = new Liveness(10_000);
  const log = recordingLog();
  let marked = 0;
  for (const name of ['tm-emea-0', 'tm-emea-1']) {
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: 'cdn' },
      status: {
        podIP,
        conditions: [
          { type: 'Initialized', status: 'True' },
          { type: 'Ready', status: ready },
        ],
      },
    };
    pods.set(server.objects.put(PATH, pod as KubeObject) as Stored<PodObject>);
    if (neverLived.includes(name)) continue;
    liveness.observe(name, report, 0);
  }
  for (let nowMs = 2000; nowMs <= atMs; nowMs += 2000) {
    liveness.confirm(nowMs);
    for (const name of ['tm-emea-0', 'tm-emea-1']) {
      if (nowMs <= silentFromMs && !dead.includes(name) && !neverLived.includes(name))
        liveness.observe(name, { ...report, renewTime: `t${nowMs}` }, nowMs);
    }
  }
  const answering: string[] = [];
  const deadMonitors = new DeadMonitors({
    api,
    liveness,
    podOf: (member) => pods.get(`cdn/${member}`),
    cdnOf: (member) => cdnName(apart ? member : 'cdn1'),
    log: Object.assign(log, { of: () => log, about: () => log }) as unknown as OperatorLog,
    onMarked: () => void marked++,
    onAnswer: (member) => void answering.push(member),
    nowMs: () => atMs,
    wallMs: () => Date.UTC(2026, 0, 1),
  });
  deadMonitors.check();
  // While a member is being checked, it is not checked again.
  deadMonitors.check();
  await deadMonitors.settled();
  const patches = server.requests.filter(({ method }) => method === 'PATCH');
  return { marked, patches, log, answering: answering.filter((member) => deadMonitors.answers(member)) };
}

test('a pod whose monitor is dead and silent is marked not ready, so that routers ask others', async (t) => {
  const { marked, patches, log } = await looked(t, { dead: ['tm-emea-1'] });
  assert.equal(marked, 1);
  assert.deepEqual(
    patches.map(({ path }) => path),
    [`${PATH}/tm-emea-1/status`],
  );
  const { status, metadata } = JSON.parse(patches[0]?.body ?? '{}');
  assert.deepEqual(status.conditions, [
    { type: 'Initialized', status: 'True' },
    {
      type: 'Ready',
      status: 'False',
      reason: 'MonitorDead',
      message: 'its Lease is stale and it does not answer',
      lastTransitionTime: '2026-01-01T00:00:00Z',
    },
  ]);
  assert.ok(metadata.resourceVersion, 'only the pod that was looked at');
  assert.match(log.lines.join(), /marked not ready, so that routers use other monitors/);
});

test('three missed renewals are enough, long before the Lease ends', async (t) => {
  assert.equal((await looked(t, { dead: ['tm-emea-1'], atMs: 6000 })).marked, 0);
  assert.equal((await looked(t, { dead: ['tm-emea-1'], atMs: 8000 })).marked, 1);
});

test('a monitor that still answers is not marked: only its Lease is in trouble', async (t) => {
  const server = createServer((_, response) => response.end('ok'));
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(8080, SOMEWHERE, resolve);
  });
  t.after(() => server.close());
  const { marked, answering } = await looked(t, { dead: ['tm-emea-1'], podIP: SOMEWHERE });
  assert.deepEqual([marked, answering], [0, ['tm-emea-1']]);
});

test('a monitor that accepts no connection counts as dead long before the connection would time out', async (t) => {
  // The listener accepts nothing and its queue is full: new connections get no answer, as from a dead node.
  const program = `require('net').createServer().listen({ port: 8080, host: '${SILENT}', backlog: 1 }, () => {
    process.stdout.write('listening');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  })`;
  const silent = spawn(process.execPath, ['-e', program], { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => silent.kill('SIGKILL'));
  await once(silent.stdout, 'data');
  const waiting = Array.from({ length: 8 }).map(() =>
    connect({ port: 8080, host: SILENT }).on('error', () => {}),
  );
  t.after(() => waiting.forEach((socket) => void socket.destroy()));
  const { marked } = await beforeConnected(looked(t, { dead: ['tm-emea-1'], podIP: SILENT }));
  assert.equal(marked, 1);
});

test('an API server that died with the monitor does not delay the next try', async (t) => {
  const { log } = await beforeConnected(looked(t, { dead: ['tm-emea-1'], fault: { kind: 'hang' } }));
  assert.match(log.lines.join(), /could not be marked not ready: .* no complete answer within 3000 ms/);
});

const leftAlone: readonly (readonly [why: string, Case])[] = [
  ['all are well', { dead: [] }],
  ['no other monitor is live: the operator may be cut off', { dead: ['tm-emea-0', 'tm-emea-1'] }],
  ['all became silent at the same time', { dead: ['tm-emea-0', 'tm-emea-1'], atMs: 8000 }],
  ['the other monitor became silent a moment later', { dead: ['tm-emea-1'], silentFromMs: 2000, atMs: 6500 }],
  ['the only live monitor is of another CDN', { dead: ['tm-emea-1'], apart: true }],
  ['it was never live: Kubernetes probes it', { dead: [], neverLived: ['tm-emea-1'] }],
  ['it is not ready anyway', { dead: ['tm-emea-1'], ready: 'False' }],
];
for (const [why, what] of leftAlone) {
  test(`a pod is not marked if ${why}`, async (t) => {
    const { marked, patches } = await looked(t, what);
    assert.equal(marked, 0);
    assert.deepEqual(patches, []);
  });
}
