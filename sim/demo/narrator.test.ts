import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import type { Verdicts } from './monitor-view.ts';
import { Narrator } from './narrator.ts';

const caches = ['a', 'b', 'c', 'd', 'e'].map(cacheName);
const status =
  'REPORTED - down from amer, emea: fetch error: dial tcp 127.0.0.1:1: connect: connection refused';
const down = (names: string): Verdicts =>
  new Map(caches.map((name) => [name, { isAvailable: !names.includes(name), status }]));

function started() {
  const lines: string[] = [];
  const narrator = new Narrator({ print: (text, label = '') => void lines.push(label + text) });
  narrator.verdicts(down(''), 10_000);
  return { narrator, lines };
}

test('a fault of many caches gets one line, once all of them are down', () => {
  const { narrator, lines } = started();
  const action = { kind: 'caches', caches, state: {}, available: false } as const;
  narrator.step({ kind: 'fault', text: 'all fail', look: 'Caches tab', action, lastsMs: 0 }, 70_000);
  narrator.verdicts(down('ab'), 71_000);
  narrator.verdicts(down('ab'), 77_000);
  narrator.verdicts(down('abcde'), 77_500);
  narrator.verdicts(down('abcde'), 90_000);
  assert.deepEqual(lines, [
    ' 0:00  counts   5 caches, 5 available, 0 down',
    '',
    ' 1:00  fault    all fail',
    ' 1:00  look     Caches tab',
    ' 1:07  monitor  5 caches are down after 7.5 s: connection refused',
  ]);
});

test('a change that no step explains is printed only if it lasts', () => {
  const { narrator, lines } = started();
  const seen = { 11: 'c', 12: '', 20: 'ab', 25: 'ab', 30: '', 35: '', 50: '' };
  for (const [second, names] of Object.entries(seen)) narrator.verdicts(down(names), Number(second) * 1000);
  assert.deepEqual(lines.slice(1), [
    ' 0:15  monitor  a, b are down: connection refused',
    ' 0:25  monitor  a, b are available',
  ]);
});
