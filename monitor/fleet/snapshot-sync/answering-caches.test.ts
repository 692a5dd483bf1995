import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { described } from '../../health/findings.ts';
import { DOWN, type Verdict } from '../../health/verdict.ts';
import { AnsweringCaches } from './answering-caches.ts';

const VERDICTS: Readonly<Record<string, Verdict | null>> = {
  up: { ...DOWN, isAvailable: true },
  full: { ...DOWN, cause: described('loadavg too high', { overload: 'limit' }) },
  added: null,
  dead: { ...DOWN, cause: described('connection refused') },
};

function monitorWith(reasons: { gate: string | null; quorum: string | null }, fetchSnapshot = () => {}) {
  const source = {
    combined: { get: (cache: string) => ({ decided: VERDICTS[cache] ?? null }) },
    peering: { states: { sorted: [] }, notReadyReason: () => reasons.quorum },
    gateClosedReason: () => reasons.gate,
    fetchSnapshot,
  };
  return new AnsweringCaches(source);
}

const removal = { missing: Object.keys(VERDICTS).map(cacheName), kept: [cacheName('dead')] };

it('all caches but the dead ones answer', () =>
  assert.deepEqual(monitorWith({ gate: null, quorum: null }).count(removal), { missing: 3, kept: 0 }));

it('a monitor without a quorum cannot tell which caches answer', () =>
  assert.equal(monitorWith({ gate: null, quorum: 'no peer answers' }).count(removal), null));

it('a starting monitor decides about a removal as soon as it is ready', (t) => {
  const [reasons, fetchSnapshot] = [{ gate: 'starting' as string | null, quorum: null }, t.mock.fn()];
  const answering = monitorWith(reasons, fetchSnapshot);
  assert.equal(answering.count(removal), null);
  reasons.gate = null;
  answering.gateOpened();
  assert.equal(fetchSnapshot.mock.callCount(), 1);
});
