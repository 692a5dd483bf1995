import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, dirname } from 'node:path';

/**
 * A minimal fake Traffic Monitor for the demo's own tests: always ready, with all caches available. It crashes shortly
 * after starting if FAKE_MONITOR_CRASH is the name of its config folder, or `any`.
 */
const opsCfg = process.argv[process.argv.indexOf('--opsCfg') + 1] ?? '';
const settings: unknown = JSON.parse(readFileSync(opsCfg, 'utf8'));
const listener =
  typeof settings === 'object' && settings !== null && 'httpListener' in settings
    ? String(settings.httpListener)
    : '';
const [host, port] = listener.split(':');

const caches = Object.fromEntries(
  Array.from({ length: 66 }, (_, index) => [`cache-${index}`, { isAvailable: true }]),
);
const answers = new Map([['/publish/CrStates', JSON.stringify({ caches, deliveryServices: {} })]]);

createServer((request, response) => {
  const body = answers.get(request.url ?? '');
  response.writeHead(body === undefined ? 404 : 200, { 'Content-Type': 'application/json' });
  response.end(body);
}).listen(Number(port), host);

const crashing = process.env['FAKE_MONITOR_CRASH'];
if (crashing === 'any' || crashing === basename(dirname(opsCfg))) {
  console.log('Error starting service: simulated crash');
  setTimeout(() => process.exit(3), 300);
}
