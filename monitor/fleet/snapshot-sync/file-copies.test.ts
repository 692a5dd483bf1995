import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadCdnFile } from '../../../common/snapshot/feed/load-cdn-file.ts';
import { snapshotId } from '../../../common/snapshot/guards/snapshot-id.ts';
import { cacheServer } from '../../testing/configs.ts';
import { COPY_EXPIRY_MS, FileCopies, ROLLOUT_MS } from './file-copies.ts';

const FILES = {
  plain: {},
  drained: { status: 'ADMIN_DOWN' },
  moved: { port: 81 },
};

/** Returns a monitor that has had these versions of the file. */
function monitor(name: string, ...ids: (keyof typeof FILES)[]): FileCopies {
  const copies = new FileCopies(name);
  for (const id of ids)
    copies.apply(
      id,
      new Map([cacheServer('edge', FILES[id]), cacheServer('other')].map((one) => [one.name, one])),
      0,
    );
  return copies;
}

function ask(asking: FileCopies, asked: FileCopies, nowMs = 0): FileCopies {
  asking.receive(asked.state(undefined, nowMs), nowMs);
  asking.expire(nowMs);
  return asking;
}

describe("another monitor's CDN file", () => {
  it('drains a cache through a third monitor, and only while its own is heard', () => {
    const b = ask(monitor('b', 'plain'), monitor('c', 'plain', 'drained'));
    const a = ask(monitor('a', 'plain'), b);
    assert.deepEqual(a.drains, ['edge']);
    for (let ms = 0; ms <= COPY_EXPIRY_MS + 1000; ms += 1000) ask(a, ask(b, a, ms), ms);
    assert.deepEqual([a.drains, b.drains], [[], []]);
  });

  it('passes on no drain that it had at the start, nor one that an edit has ended here', () => {
    assert.deepEqual(ask(monitor('a', 'plain'), monitor('b', 'drained')).drains, []);
    assert.deepEqual(ask(monitor('a', 'drained', 'plain'), monitor('b', 'plain', 'drained')).drains, []);
  });

  it('is reported only if it keeps differing', () => {
    const [a, b] = [monitor('a', 'plain'), monitor('b', 'moved')];
    assert.deepEqual(ask(a, b).differing(0), []);
    assert.deepEqual(ask(a, b, ROLLOUT_MS).differing(ROLLOUT_MS), ['b']);
    assert.deepEqual(ask(a, monitor('b', 'plain'), 2 * ROLLOUT_MS).differing(2 * ROLLOUT_MS), []);
  });

  it('has the same ID whatever its date, its order and its passwords are', async () => {
    let date = 0;
    const idOf = async (url: string, ...caches: number[]) => {
      const text = `name: cdn\nprofiles: { default: { health.service.url: "http://${url}" } }
cachegroups: { west: { caches: { ${caches.map((one) => `e${one}: { ip: 192.0.2.${one} }`)} } } }\n`;
      const { monitoring, crConfig } = await loadCdnFile(text, {
        date: ++date,
        configuredCdn: '',
        monitorName: '',
      });
      return snapshotId({ monitoring: monitoring.value, crConfig });
    };
    const id = await idOf('me:one@${hostname}/', 1, 2);
    assert.equal(await idOf('me:two@${hostname}/', 2, 1), id);
    assert.notEqual(await idOf('me:one@${hostname}/health', 1, 2), id);
    assert.notEqual(await idOf('me:one@${hostname}/', 1), id);
  });
});
