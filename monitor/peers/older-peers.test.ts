import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OlderPeers } from './older-peers.ts';
import { readPeerAnswer } from './peer-answer.ts';
import { ProtectedCdn } from './testing/protected-cdn.ts';

it('the defaults wait from the first answer of an older peer until ten seconds after the last', () => {
  const mode = { olderMonitors: [] as string[] };
  const [changes, lines]: [string[], string[]] = [[], []];
  const peers: OlderPeers = new OlderPeers(
    { mode, applyAgain: () => changes.push(peers.names.join()) },
    { info: (line) => lines.push(line) },
  );
  const at = (nowMs: number, names: string[]): readonly string[] => {
    mode.olderMonitors = names;
    peers.review(nowMs);
    return changes;
  };
  assert.deepEqual(at(0, []), []);
  assert.deepEqual(at(1000, ['go-1', 'go-2']), ['go-1,go-2']);
  at(2000, []);
  at(9000, ['go-2']);
  assert.deepEqual([at(18_999, []), lines], [['go-1,go-2'], []]);
  assert.deepEqual(at(19_000, []), ['go-1,go-2', '']);
  assert.match(lines.join(), /the default protections apply$/);
});

it('a Go monitor is older, and a current one is not', () => {
  const cdn = new ProtectedCdn({});
  assert.equal(readPeerAnswer(Buffer.from('{"caches":{},"deliveryServices":{}}')).isOlder, true);
  assert.equal(cdn.first.raw(cdn.nowMs)?.isOlder, undefined);
});
