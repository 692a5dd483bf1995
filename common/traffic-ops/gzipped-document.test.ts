import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { GzippedDocument } from './gzipped-document.ts';

const documentOf = (text: string) => new GzippedDocument(Buffer.from(text));

test('a document comes back byte for byte, whatever its bytes are', async () => {
  await fc.assert(
    fc.asyncProperty(fc.uint8Array({ maxLength: 50_000 }), async (content) => {
      const bytes = Buffer.from(content);
      const document = new GzippedDocument(bytes);
      assert.deepEqual(document.decompress(), bytes);
      assert.deepEqual(await document.decompressAsync(), bytes);
      assert.deepEqual(gunzipSync(document.gzipped), bytes);
      assert.equal(document.size, bytes.length);
    }),
    { numRuns: 50 },
  );
});

test('the bytes of a large document are freed after use, also after a failure', async () => {
  const text = 'x'.repeat(2 ** 20);
  const document = documentOf(text);
  const lent: Buffer[] = [];
  const read = async (bytes: Buffer): Promise<string> => {
    if (lent.push(bytes) === 1) throw new Error('the disk is full');
    return bytes.toString();
  };
  await assert.rejects(document.withBytes(read), /full/);
  assert.equal(await document.withBytes(read), text);
  assert.deepEqual(
    lent.map(({ buffer }) => buffer.byteLength),
    [0, 0],
  );
});

test('a document that came compressed is not compressed again', () => {
  const bytes = Buffer.from('{"a":1}');
  const gzipped = gzipSync(bytes);
  const document = new GzippedDocument(bytes, gzipped);
  assert.equal(document.gzipped, gzipped);
  assert.deepEqual(document.decompress(), bytes);
  assert.ok(document.equals(documentOf('{"a":1}')));
});

test('documents are equal if their bytes are', () => {
  const document = documentOf('{"a":1}');
  assert.ok(document.equals(documentOf('{"a":1}')));
  for (const other of ['{"a":2}', '{"a":1} ', '']) {
    assert.ok(!document.equals(documentOf(other)));
  }
});

test('a large document takes a small part of its size', () => {
  const servers = Array.from({ length: 10_000 }, (_, i) => ({
    hostName: `edge-${i}`,
    fqdn: `edge-${i}.test`,
  }));
  const document = documentOf(JSON.stringify(servers));
  assert.ok(document.gzipped.length < document.size / 5);
  // If the compressed bytes were a view of a larger buffer, that buffer would stay in memory.
  assert.ok(document.gzipped.buffer.byteLength < document.size / 5);
});
