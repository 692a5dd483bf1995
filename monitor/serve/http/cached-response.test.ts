import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { GzippedDocument } from '../../../common/traffic-ops/gzipped-document.ts';
import { CachedResponse, documentBody, responseBody } from './cached-response.ts';

/** A body whose source a test changes. */
function bodyOf(settleMs = 200, buildMs = 0) {
  const source = { urgent: 0, revision: 0, builds: 0 };
  let nowMs = 0;
  const body = new CachedResponse(
    {
      urgent: () => source.urgent,
      revision: () => source.revision,
      build: () => {
        nowMs += buildMs;
        return `build ${++source.builds}`;
      },
      settleMs: () => settleMs,
      boot: 'boot',
    },
    () => nowMs,
  );
  const bodyAt = (ms: number) => {
    nowMs = ms;
    return body.current();
  };
  return { source, bodyAt, textAt: (ms: number): string => String(bodyAt(ms).plain()) };
}

describe('a cached response', () => {
  it('is built once while nothing changes, however often it is requested', () => {
    const { bodyAt, textAt } = bodyOf();
    const first = bodyAt(0);
    assert.equal(bodyAt(60_000), first);
    assert.equal(textAt(120_000), 'build 1');
  });

  it('is not built before the first request', () => {
    const { source } = bodyOf();
    assert.equal(source.builds, 0);
  });

  it('is rebuilt once, on the first request after an urgent change', () => {
    const { source, textAt } = bodyOf();
    textAt(0);
    source.urgent++;
    source.revision++;
    assert.equal(textAt(50), 'build 2');
    assert.equal(textAt(51), 'build 2');
    assert.equal(textAt(10_000), 'build 2');
  });

  it('batches urgent changes that come within 10 ms of the last build', () => {
    const { source, textAt } = bodyOf();
    textAt(100);
    source.urgent++;
    assert.equal(textAt(109), 'build 1');
    source.urgent++;
    assert.equal(textAt(110), 'build 2');
    assert.equal(textAt(130), 'build 2');
  });

  it('counts the 10 ms from the end of a slow build', () => {
    const { source, textAt } = bodyOf(200, 50);
    textAt(100);
    source.urgent++;
    assert.deepEqual([textAt(159), textAt(160)], ['build 1', 'build 2']);
  });

  it('shares a build that is in progress, and tries again after it fails', async () => {
    const first = Promise.withResolvers<Buffer>();
    const builds = [first.promise, Promise.resolve(Buffer.from('second'))];
    let ticks = 0;
    const build = () => builds.shift() ?? assert.fail('built too often');
    const source = { urgent: () => ticks, revision: () => 0, build, settleMs: () => 0, boot: 'boot' };
    const body = new CachedResponse(source, () => ticks * 1000);
    const waiting = body.current();
    ticks++;
    assert.equal(body.current(), waiting);
    ticks--;
    first.reject(new Error('a fault'));
    await assert.rejects(async () => waiting.plain(), /a fault/);
    assert.equal(String(gunzipSync(await body.current().gzipped())), 'second');
  });

  it('lags behind changes that are not urgent for settleMs at most', () => {
    const { source, textAt } = bodyOf(200);
    textAt(1000);
    source.revision++;
    assert.equal(textAt(1199), 'build 1');
    assert.equal(textAt(1200), 'build 2');
  });

  it('has an ETag for this run of the process, which changes with each build', () => {
    const { source, bodyAt } = bodyOf();
    const first = bodyAt(0).etag;
    source.urgent++;
    const second = bodyAt(100).etag;
    assert.match(first, /^W\/"boot-\w+"$/);
    assert.notEqual(first, second);
    assert.equal(bodyAt(101).etag, second);
  });

  for (const [size, bytes] of [
    ['small', 100],
    ['large', 100_000],
  ] as const) {
    it(`of ${size} size is compressed once, at the first request`, async () => {
      const raw = Buffer.from('x'.repeat(bytes));
      const body = responseBody(raw, '');
      const first = body.gzipped();
      assert.equal(body.gzipped(), first);
      assert.ok((await first).length < bytes);
      assert.deepEqual(gunzipSync(await first), raw);
    });
  }
});

describe('the body of a document that is kept compressed', () => {
  const bytes = Buffer.from('{ "as": "it came" }'.repeat(1000));
  const document = new GzippedDocument(bytes);

  it('is sent as it is to clients that accept gzip', () => {
    assert.equal(documentBody(document, '').gzipped(), document.gzipped);
  });

  it('is uncompressed once for all simultaneous requests without gzip', async () => {
    const body = documentBody(document, '');
    const [first, second] = await Promise.all([body.plain(), body.plain()]);
    assert.deepEqual(first, bytes);
    assert.equal(second, first);
    assert.equal(await body.plain(), first);
    assert.equal(body.size, bytes.length);
  });
});
