import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import type { FakeApiServer } from '../../common/kube/testing/fake-api-server.ts';
import { fakeApi, recordingLog } from '../../common/kube/testing/harness.ts';
import { ManualClock } from '../../common/testing/manual-time.ts';
import { until } from '../../common/testing/waiting.ts';
import { EventRecorder } from './events.ts';

const SUBJECT = {
  apiVersion: 'trafficcontrol.cdn/v1alpha1',
  kind: 'TrafficMonitorGroup',
  name: 'emea',
  namespace: 'cdn',
  uid: 'uid-1',
};
const FACTS = { type: 'Normal', reason: 'Assigned', action: 'Assign', note: '3 cachegroups' } as const;

async function recording(t: TestContext) {
  const { server, api } = await fakeApi(t);
  const clock = new ManualClock(Date.UTC(2026, 0, 1));
  const log = recordingLog();
  const reporter = { controller: 'trafficcontrol.cdn/operator', instance: 'operator-0' };
  const recorder = new EventRecorder({ api, reporter, log, clock });
  t.after(() => recorder.stop());
  return { server, clock, log, recorder };
}

/** Method and body of each write. */
const writes = (server: FakeApiServer): [string, Record<string, unknown>][] =>
  server.requests.map(({ method, body }) => [method, JSON.parse(body) as Record<string, unknown>]);

describe('an event', () => {
  test('is written immediately, with a reference to its object', async (t) => {
    const { server, recorder } = await recording(t);
    recorder.record(SUBJECT, FACTS);
    await until('it is written', () => server.requests.length === 1);
    assert.deepEqual(writes(server)[0], [
      'POST',
      {
        apiVersion: 'events.k8s.io/v1',
        kind: 'Event',
        metadata: { name: `emea.${Date.UTC(2026, 0, 1).toString(16)}0001`, namespace: 'cdn' },
        eventTime: '2026-01-01T00:00:00.000000Z',
        ...FACTS,
        regarding: SUBJECT,
        reportingController: 'trafficcontrol.cdn/operator',
        reportingInstance: 'operator-0',
      },
    ]);
  });

  test('that repeats is one event with a count, which is written once a minute', async (t) => {
    const { server, recorder, clock } = await recording(t);
    recorder.record(SUBJECT, FACTS);
    recorder.record(SUBJECT, { ...FACTS, note: '4 cachegroups' });
    await until('both are written', () => server.requests.length === 2);
    for (let time = 1; time < 5; time++) recorder.record(SUBJECT, FACTS);
    server.fault = ({ method }) => (method === 'PATCH' ? { kind: 'text', text: '{"metadata":{}}' } : null);
    await clock.advance(60_000);
    await until('the count is written', () => server.requests.length === 3);
    assert.deepEqual(writes(server)[2], [
      'PATCH',
      { series: { count: 5, lastObservedTime: '2026-01-01T00:00:00.000000Z' } },
    ]);
    await clock.advance(60_000);
    assert.equal(server.requests.length, 3, 'nothing new');
  });

  test('that repeats after ten minutes is a new event', async (t) => {
    const { server, recorder, clock } = await recording(t);
    recorder.record(SUBJECT, FACTS);
    await until('it is written', () => server.requests.length === 1);
    await clock.advance(600_000);
    recorder.record(SUBJECT, FACTS);
    await until('it is written', () => server.requests.length === 2);
    assert.deepEqual(
      writes(server).map(([method]) => method),
      ['POST', 'POST'],
    );
  });

  test('that the server has deleted is created again, with its count', async (t) => {
    const { server, recorder, clock } = await recording(t);
    recorder.record(SUBJECT, FACTS);
    await until('it is written', () => server.requests.length === 1);
    recorder.record(SUBJECT, FACTS);
    server.fault = ({ method }) =>
      method === 'PATCH' ? { kind: 'status', code: 404, reason: 'NotFound' } : null;
    server.objects.remove('/apis/events.k8s.io/v1/namespaces/cdn/events', String(nameOf(server)));
    await clock.advance(60_000);
    await until('it is created again', () => server.requests.length === 3);
    const [method, body] = writes(server)[2] ?? [];
    assert.deepEqual([method, (body?.['series'] as { count: number } | undefined)?.count], ['POST', 2]);
  });

  test('that cannot be written is logged once and retried, and delays nothing', async (t) => {
    const { server, recorder, clock, log } = await recording(t);
    server.fault = () => ({ kind: 'status', code: 403, reason: 'Forbidden' });
    recorder.record(SUBJECT, FACTS);
    recorder.record(SUBJECT, { ...FACTS, reason: 'Other' });
    await until('both were tried', () => server.requests.length === 2);
    server.fault = () => null;
    await clock.advance(60_000);
    await until('both are written', () => server.requests.length === 4);
    assert.equal(log.lines.length, 1);
    assert.match(log.lines[0] ?? '', /warning: event Assigned not written: POST .* 403 Forbidden/);
  });

  test('that was written, but without an answer, is not created again and again', async (t) => {
    const { server, recorder, clock, log } = await recording(t);
    server.fault = (request) => {
      server.objects.answer(request);
      return { kind: 'reset' };
    };
    recorder.record(SUBJECT, FACTS);
    await until('the answer is lost', () => log.lines.length === 1);
    server.fault = () => null;
    recorder.record(SUBJECT, FACTS);
    await clock.advance(60_000);
    await until('its count is written', () => server.requests.length === 3);
    await recorder.stop();
    assert.deepEqual(
      writes(server).map(([method]) => method),
      ['POST', 'POST', 'PATCH'],
    );
    assert.equal(log.lines.length, 1);
  });

  test('that waits for a slow server for minutes is queued once, not once a minute', async (t) => {
    const { server, recorder, clock } = await recording(t);
    server.fault = () => ({ kind: 'hang' });
    recorder.record(SUBJECT, FACTS);
    await until('it is under way', () => server.requests.length === 1);
    for (let minute = 0; minute < 5; minute++) await clock.advance(60_000);
    server.fault = () => null;
    server.dropConnections();
    await clock.advance(60_000);
    await recorder.stop();
    assert.deepEqual(
      writes(server).map(([method]) => method),
      ['POST', 'POST'],
    );
  });

  test('that is never accepted delays the end by three seconds, and is logged as lost', async (t) => {
    const { server, recorder, clock, log } = await recording(t);
    server.fault = () => ({ kind: 'hang' });
    recorder.record(SUBJECT, FACTS);
    await until('it is under way', () => server.requests.length === 1);
    const stopping = recorder.stop();
    await until('the end waits', () => clock.nextMs !== null);
    await clock.advance(3000);
    await stopping;
    assert.deepEqual(log.lines, ['warning: events not written before the operator stopped: 1']);
  });

  test('with a long note is shortened, not refused', async (t) => {
    const { server, recorder } = await recording(t);
    recorder.record(SUBJECT, { ...FACTS, note: 'ä'.repeat(1000) });
    await until('it is written', () => server.requests.length === 1);
    const note = String(writes(server)[0]?.[1]['note']);
    assert.ok(Buffer.byteLength(note) <= 1024 && /^ä{500,}…$/.test(note), note);
  });

  test('is written before the recorder stops, and so are its repeats', async (t) => {
    const { server, recorder } = await recording(t);
    recorder.record(SUBJECT, FACTS);
    await until('it is written', () => server.requests.length === 1);
    recorder.record(SUBJECT, FACTS);
    await recorder.stop();
    assert.deepEqual(
      writes(server).map(([method]) => method),
      ['POST', 'PATCH'],
    );
  });
});

const nameOf = (server: FakeApiServer): unknown =>
  (writes(server)[0]?.[1]['metadata'] as { name: string } | undefined)?.name;
