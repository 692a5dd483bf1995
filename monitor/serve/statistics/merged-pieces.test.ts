import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CacheName, cacheName, monitorName } from '../../../common/ids.ts';
import { mergedPieces, type RemoteMonitor } from './merged-pieces.ts';

const FRAME = { head: '{"pp":"","caches":{', tail: '}' };

interface Remote {
  readonly monitor: string;
  /** Caches that are requested from it. */
  readonly caches: readonly string[];
  readonly lines: readonly string[];
  /** The error after the last line. */
  readonly failure?: string;
}

const member = (name: string, value: string): string =>
  `{${JSON.stringify(name)}:{"kbps":[{"value":"${value}"}]}}`;

/** The document of these monitors; `own` are the caches of this one. */
async function merged(own: readonly string[], remotes: readonly Remote[]) {
  const failures: string[] = [];
  const signals: AbortSignal[] = [];
  const others = remotes.map(
    ({ monitor, caches, lines, failure }): RemoteMonitor => ({
      monitor: monitorName(monitor),
      caches: new Set(caches.map(cacheName)),
      async *lines(signal) {
        signals.push(signal);
        yield* lines;
        if (failure !== undefined) throw new Error(failure);
      },
      onFailure: (reason) => failures.push(`${monitor}: ${reason}`),
    }),
  );
  let excepted: ReadonlySet<CacheName> = new Set();
  let text = '';
  const pieces = mergedPieces(FRAME, others, (names) => {
    excepted = names;
    return [own.map((name) => member(name, 'own').slice(1, -1)).join(',')];
  });
  for await (const piece of pieces) text += piece;
  return { body: JSON.parse(text), failures, signals, excepted };
}

const valuesOf = (body: { caches: Record<string, { kbps: [{ value: string }] }> }) =>
  Object.fromEntries(Object.entries(body.caches).map(([name, { kbps }]) => [name, kbps[0].value]));

describe('a document merged from several monitors', () => {
  it('reads from one monitor while another is still sending', async () => {
    const fastDone = Promise.withResolvers<void>();
    const remote = (name: string): RemoteMonitor => ({
      monitor: name,
      caches: new Set([cacheName(name)]),
      async *lines() {
        if (name === 'slow') await fastDone.promise;
        yield member(name, name);
        fastDone.resolve();
      },
      onFailure: assert.fail,
    });
    let text = '';
    for await (const piece of mergedPieces(FRAME, ['slow', 'fast'].map(remote), () => [])) text += piece;
    assert.deepEqual(valuesOf(JSON.parse(text)), { slow: 'slow', fast: 'fast' });
  });

  it('has all caches, each from the monitor that polls it', async () => {
    const { body, failures, excepted, signals } = await merged(
      ['edge-1'],
      [
        {
          monitor: 'tm-1',
          caches: ['edge-2', 'edge-3'],
          lines: [member('edge-2', '1'), member('edge-3', '1')],
        },
        { monitor: 'tm-2', caches: ['edge-4'], lines: [member('edge-3', '2'), member('edge-4', '2')] },
      ],
    );
    assert.deepEqual(valuesOf(body), { 'edge-1': 'own', 'edge-2': '1', 'edge-3': '1', 'edge-4': '2' });
    assert.deepEqual(Object.keys(body), ['pp', 'caches']);
    assert.deepEqual([failures, [...excepted]], [[], ['edge-2', 'edge-3', 'edge-4']]);
    assert.ok(signals.every(({ aborted }) => aborted));
  });

  it('is valid JSON if there are no caches', async () => {
    const { body } = await merged([], []);
    assert.deepEqual(body, { pp: '', caches: {} });
  });

  it('names caches that another monitor no longer polls, not those that the document lacks', async () => {
    const lines = [member('edge-1', '1'), '{"edge-2":null}'];
    const asked = { monitor: 'tm-1', lines };
    const whole = await merged([], [{ ...asked, caches: ['edge-1', 'edge-2'] }]);
    assert.deepEqual([valuesOf(whole.body), whole.failures], [{ 'edge-1': '1' }, []]);
    const { body } = await merged([], [{ ...asked, caches: ['edge-1', 'edge-2', 'edge-3'] }]);
    assert.deepEqual(body.incomplete, { 'tm-1': 'it does not poll 1 of them now' });
  });

  it('has a cache once, even if it is sent twice', async () => {
    const lines = [member('edge-1', '1'), member('edge-1', '2')];
    const { body } = await merged([], [{ monitor: 'tm-1', caches: ['edge-1'], lines }]);
    assert.deepEqual(valuesOf(body), { 'edge-1': '1' });
  });

  it('reads names as they are written', async () => {
    const names = ['with "quotes"', 'back\\slash', 'newline\n', 'ü', '__proto__'];
    const lines = names.map((name) => member(name, '1'));
    const { body } = await merged([], [{ monitor: 'tm-1', caches: names, lines }]);
    assert.deepEqual(Object.keys(body.caches), names);
  });

  it('keeps the other responses if one monitor fails, and names it with the reason', async () => {
    const { body, failures } = await merged(
      ['edge-1'],
      [
        {
          monitor: 'tm-1',
          caches: ['edge-2', 'edge-3'],
          lines: [member('edge-2', '1')],
          failure: 'no answer',
        },
        { monitor: 'tm-2', caches: ['edge-4'], lines: ['<html>'] },
        { monitor: 'tm-3', caches: ['edge-5'], lines: [member('edge-5', '3')] },
      ],
    );
    assert.deepEqual(valuesOf(body), { 'edge-1': 'own', 'edge-2': '1', 'edge-5': '3' });
    assert.deepEqual(body.incomplete, {
      'tm-1': 'no answer',
      'tm-2': 'a line is not about a cache: <html>',
    });
    assert.equal(failures.length, 2);
  });

  it('aborts its requests when the client stops reading', async () => {
    const signals: AbortSignal[] = [];
    const other: RemoteMonitor = {
      monitor: monitorName('tm-1'),
      caches: new Set([cacheName('edge-1')]),
      async *lines(signal) {
        signals.push(signal);
        for (;;) yield member('edge-1', 'x'.repeat(1 << 17));
      },
      onFailure: () => {},
    };
    for await (const _ of mergedPieces(FRAME, [other], () => [])) break;
    assert.deepEqual(
      signals.map(({ aborted }) => aborted),
      [true],
    );
  });
});
