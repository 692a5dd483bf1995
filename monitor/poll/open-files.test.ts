import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Socket } from 'node:net';
import { it } from 'node:test';
import { OpenFiles } from './open-files.ts';

function filled(limit: number, isDone = (files: OpenFiles) => files.isFull) {
  const files = Object.assign(new OpenFiles(), { limit });
  const sockets: Socket[] = [];
  while (!isDone(files)) sockets.push(files.open(() => new Socket()));
  return { files, sockets };
}

it('polls leave a quarter of the files to routers, but no more than 4,096', () => {
  assert.equal(filled(1024).sockets.length, 768);
  assert.equal(filled(20_000).sockets.length, 15_904);
});

it('a poll beyond its share fails as if the system had no file, until a socket closes', async () => {
  const { files, sockets } = filled(16);
  assert.throws(() => files.open(() => assert.fail('it connects')), { code: 'EMFILE' });
  await Promise.all(sockets.slice(0, 1).map((one) => once(one.destroy(), 'close')));
  assert.equal(files.isFull, false);
});

it('idle connections leave room for the polls under way', () => {
  const { files, sockets } = filled(1024, (one) => !one.mayKeep());
  assert.deepEqual([sockets.length, files.isFull, files.dropped], [577, false, 1]);
});
