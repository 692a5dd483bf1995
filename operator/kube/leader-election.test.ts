import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { KubeApi } from '../../common/kube/api.ts';
import { collectionPath, LEASES, type Lease, type OwnerReference } from '../../common/kube/objects.ts';
import type { FakeApiServer } from '../../common/kube/testing/fake-api-server.ts';
import { fakeApi, NAMESPACE, plainCredentials, recordingLog } from '../../common/kube/testing/harness.ts';
import { type KubeRequest, type KubeResponse, KubeTransport } from '../../common/kube/transport.ts';
import { ManualClock } from '../../common/testing/manual-time.ts';
import { beforeConnected, slowServer } from '../../common/testing/slow-server.ts';
import { until } from '../../common/testing/waiting.ts';
import { type ElectionTiming, LeaderElection } from './leader-election.ts';

const PATH = collectionPath(LEASES, NAMESPACE);

/** A candidate whose clock moves only when the test says so. */
function candidate(
  t: TestContext,
  server: FakeApiServer,
  identity: string,
  owner: OwnerReference | null = null,
  timing: Partial<ElectionTiming> = {},
) {
  const clock = new ManualClock();
  const log = recordingLog();
  const callbacks: string[] = [];
  const transport = new KubeTransport({ credentials: plainCredentials(server.url), userAgent: identity });
  const election = new LeaderElection({
    api: new KubeApi({ transport, limit: null }),
    namespace: NAMESPACE,
    name: 'leader',
    identity,
    log,
    owner: async () => owner,
    onElected: () => void callbacks.push('elected'),
    onLost: () => void callbacks.push('lost'),
    clock,
    timing,
    random: () => 0,
  });
  t.after(async () => {
    await election.stop();
    await transport.close();
  });
  /** Moves the clock on second by second, and waits until each round has ended. */
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      await until('the round has ended', () => clock.nextMs !== null);
      await clock.advance(1000);
    }
    await until('the round has ended', () => clock.nextMs !== null);
  };
  const start = async (): Promise<void> => {
    election.start();
    await until('the first round has ended', () => clock.nextMs !== null);
  };
  return { election, clock, log, callbacks, pass, start };
}

const leaseOf = (server: FakeApiServer): Lease['spec'] => (server.objects.get(PATH, 'leader') as Lease).spec;

describe('leader election', () => {
  test('creates a Lease that is deleted with its owner', async (t) => {
    const { server } = await fakeApi(t);
    const owner = { apiVersion: 'v1', kind: 'ServiceAccount', name: 'operator', uid: 'u-1' };
    await candidate(t, server, 'a', owner).start();
    assert.deepEqual(server.objects.get(PATH, 'leader')?.metadata?.ownerReferences, [owner]);
  });

  test('makes the first candidate the leader, which renews every two seconds', async (t) => {
    const { server } = await fakeApi(t);
    const a = candidate(t, server, 'a');
    await a.start();
    assert.deepEqual([a.callbacks, a.election.isLeader, a.election.leader], [['elected'], true, 'a']);
    const before = server.requests.length;
    await a.pass(10);
    assert.deepEqual(
      server.requests.slice(before).map(({ method }) => method),
      ['PUT', 'PUT', 'PUT', 'PUT', 'PUT'],
    );
    assert.deepEqual(a.callbacks, ['elected']);
  });

  test('lets a second candidate wait until the leader releases its Lease', async (t) => {
    const { server } = await fakeApi(t);
    const [a, b] = [candidate(t, server, 'a'), candidate(t, server, 'b')];
    await a.start();
    await b.start();
    for (let second = 0; second < 30; second++) {
      await a.pass(1);
      await b.pass(1);
    }
    assert.deepEqual([b.callbacks, b.election.isLeader, b.election.leader], [[], false, 'a']);
    await a.election.stop();
    assert.equal(leaseOf(server)?.holderIdentity, '');
    await b.pass(2);
    assert.deepEqual(
      [b.callbacks, leaseOf(server)?.holderIdentity, leaseOf(server)?.leaseTransitions],
      [['elected'], 'b', 1],
    );
  });

  test('replaces a leader that has not renewed for 15 s, not sooner', async (t) => {
    const { server } = await fakeApi(t);
    const [a, b] = [candidate(t, server, 'a'), candidate(t, server, 'b')];
    await a.start();
    await b.start();
    await b.pass(14);
    assert.equal(b.election.isLeader, false);
    await b.pass(3);
    assert.equal(b.election.isLeader, true);
    await a.pass(2);
    assert.deepEqual(a.callbacks, ['elected', 'lost']);
    assert.match(
      a.log.lines.at(-1) ?? '',
      /error: Lease cdn\/leader: no longer the leader: b holds the Lease now/,
    );
  });

  test('ends leadership after 10 s without a renewal, before another candidate can take over', async (t) => {
    const { server } = await fakeApi(t);
    const a = candidate(t, server, 'a');
    await a.start();
    server.fault = () => ({ kind: 'status', code: 500 });
    await a.pass(9);
    assert.deepEqual([a.election.isLeader, a.callbacks], [true, ['elected']]);
    await a.pass(1);
    assert.deepEqual([a.election.isLeader, a.callbacks], [false, ['elected', 'lost']]);
    server.fault = () => null;
    await a.pass(2);
    assert.deepEqual([a.election.isLeader, a.callbacks], [true, ['elected', 'lost', 'elected']]);
  });

  test('ends leadership on time even if no renewal is due then', async (t) => {
    const { server } = await fakeApi(t);
    const a = candidate(t, server, 'a', null, { renewMs: 7000, retryMs: 2000 });
    await a.start();
    server.fault = () => ({ kind: 'status', code: 500 });
    await a.pass(6);
    assert.deepEqual(a.callbacks, ['elected']);
    await a.pass(1);
    assert.deepEqual(a.callbacks, ['elected', 'lost']);
  });

  test('ends leadership on time even while a connection is being made', async (t) => {
    const far = await slowServer(t);
    if (far === null) return;
    const { server } = await fakeApi(t);
    const nowhere = new KubeTransport({
      credentials: plainCredentials(`http://127.0.0.2:${far.port}`),
      userAgent: 'a',
    });
    let isCutOff = false;
    class Network extends KubeTransport {
      override send(exchange: KubeRequest): Promise<KubeResponse> {
        return isCutOff ? nowhere.send(exchange) : super.send(exchange);
      }
    }
    const transport = new Network({ credentials: plainCredentials(server.url), userAgent: 'a' });
    const lost = Promise.withResolvers<string>();
    const election = new LeaderElection({
      api: new KubeApi({ transport, limit: null }),
      namespace: NAMESPACE,
      name: 'leader',
      identity: 'a',
      log: recordingLog(),
      timing: { leaseMs: 1500, renewMs: 1000, retryMs: 100 },
      onElected: () => {
        isCutOff = true;
      },
      onLost: lost.resolve,
    });
    t.after(async () => {
      await election.stop();
      await Promise.all([transport.close(), nowhere.close()]);
    });
    election.start();
    assert.equal(await beforeConnected(lost.promise), 'the Lease could not be renewed for 1000 ms');
  });

  test('ends leadership on time even while a renewal hangs', async (t) => {
    const { server } = await fakeApi(t);
    const a = candidate(t, server, 'a');
    await a.start();
    server.fault = () => ({ kind: 'hang' });
    const asked = server.requests.length;
    await a.clock.advance(2000);
    await until('a renewal hangs', () => server.requests.length > asked);
    await a.clock.advance(8000);
    assert.equal(a.election.isLeader, false);
  });

  test('lets only one candidate win if two take the Lease at the same time', async (t) => {
    const { server } = await fakeApi(t);
    server.objects.put(PATH, {
      metadata: { name: 'leader', namespace: NAMESPACE },
      spec: { holderIdentity: '', leaseDurationSeconds: 1 },
    } as Lease);
    const [a, b] = [candidate(t, server, 'a'), candidate(t, server, 'b')];
    await Promise.all([a.start(), b.start()]);
    await Promise.all([a.pass(2), b.pass(2)]);
    assert.equal([a, b].filter(({ election }) => election.isLeader).length, 1);
  });

  test('keeps the leader if another client changes or deletes the Lease', async (t) => {
    const { server } = await fakeApi(t);
    const a = candidate(t, server, 'a');
    await a.start();
    const lease = server.objects.get(PATH, 'leader') as Lease;
    server.objects.put(PATH, { ...lease, metadata: { ...lease.metadata, labels: { hello: 'there' } } });
    await a.pass(2);
    server.objects.remove(PATH, 'leader');
    await a.pass(2);
    assert.deepEqual(
      [a.callbacks, a.election.isLeader, leaseOf(server)?.holderIdentity],
      [['elected'], true, 'a'],
    );
  });

  test('logs an error once, not every two seconds', async (t) => {
    const { server } = await fakeApi(t);
    server.fault = () => ({ kind: 'status', code: 403, reason: 'Forbidden' });
    const a = candidate(t, server, 'a');
    await a.start();
    await a.pass(20);
    assert.equal(a.log.lines.length, 1);
    assert.match(
      a.log.lines[0] ?? '',
      /^warning: Lease cdn\/leader: GET .* 403 Forbidden injected fault; this process is not the leader/,
    );
  });

  test('releases the Lease even if it is stopped during a renewal', async (t) => {
    const { server } = await fakeApi(t);
    const a = candidate(t, server, 'a');
    await a.start();
    server.fault = (request) => {
      server.objects.answer(request);
      return { kind: 'hang' };
    };
    const asked = server.requests.length;
    await a.clock.advance(2000);
    await until('a renewal is under way', () => server.requests.length > asked);
    server.fault = () => null;
    await a.election.stop();
    assert.equal(leaseOf(server)?.holderIdentity, '');
  });

  test('does not release the Lease if another candidate has taken it', async (t) => {
    const { server } = await fakeApi(t);
    const a = candidate(t, server, 'a');
    await a.start();
    const lease = server.objects.get(PATH, 'leader') as Lease;
    server.objects.put(PATH, { ...lease, spec: { ...lease.spec, holderIdentity: 'b' } } as Lease);
    await a.election.stop();
    assert.equal(leaseOf(server)?.holderIdentity, 'b');
  });

  test('leaves the Lease to the leader when a waiting candidate stops', async (t) => {
    const { server } = await fakeApi(t);
    const [a, b] = [candidate(t, server, 'a'), candidate(t, server, 'b')];
    await a.start();
    await b.start();
    await b.election.stop();
    assert.equal(leaseOf(server)?.holderIdentity, 'a');
  });
});
