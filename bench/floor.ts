// The least that a health poll can cost in Node.js: one write on a raw socket, and the answer by its length. It
// parses astats, and only searches stats_over_http for the load. It has no timeouts and makes no decisions.
import { connect } from 'node:net';
import { gunzipSync } from 'node:zlib';
import { caches, intervalMs, isAstats, path, setState } from './baseline.ts';

const SLOT_MS = 10;
const LOAD = Buffer.from('plugin.system_stats.loadavg.one');

const isReadable = (bytes: Buffer): boolean =>
  isAstats ? 'system' in JSON.parse(bytes.toString('latin1')) : bytes.includes(LOAD);

/** Connects to a cache, and returns the function that polls it. */
function pollOf({ name, host, port }: (typeof caches)[number]): () => void {
  const request = Buffer.from(`GET ${path} HTTP/1.1\r\nHost: ${host}\r\nAccept-Encoding: gzip\r\n\r\n`);
  const socket = connect({ host, port, noDelay: true });
  let missingBytes = 0;
  let isWaiting = false;
  let gzipped: Buffer[] | null = null;
  socket.on('data', (data: Buffer) => {
    let body = data;
    if (missingBytes === 0) {
      const headEnd = data.indexOf('\r\n\r\n') + 4;
      const head = data.toString('latin1', 0, headEnd);
      missingBytes = Number(/content-length: (\d+)/i.exec(head)?.[1]);
      gzipped = head.includes('gzip') ? [] : null;
      body = data.subarray(headEnd);
    }
    missingBytes -= body.length;
    isWaiting = missingBytes > 0;
    gzipped?.push(body);
    if (body.length === 0 || (gzipped !== null && missingBytes > 0)) return;
    if (isReadable(gzipped === null ? body : gunzipSync(Buffer.concat(gzipped)))) setState(name, true);
  });
  return () => {
    // Two responses could arrive in one chunk, which this reader cannot split.
    if (!isWaiting) socket.write(request);
    isWaiting = true;
  };
}

const polls = caches.map(pollOf);
const startMs = performance.now();
let sent = 0;
setInterval(() => {
  const due = ((performance.now() - startMs) / intervalMs) * polls.length;
  for (; sent < due; sent++) polls[sent % polls.length]?.();
}, SLOT_MS);
