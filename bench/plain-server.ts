// The baseline for serving: it fetches the URL in its argument once, and answers every request with that body.
// It sends its port to the parent process, and ends with it.
import { createServer } from 'node:http';
import { portOf } from '../monitor/testing/servers.ts';

const body = Buffer.from(await (await fetch(process.argv[2] ?? '')).arrayBuffer());
const headers = { 'Content-Type': 'application/json', 'Content-Length': body.length };
const server = createServer((_request, response) => response.writeHead(200, headers).end(body));
server.listen(0, '127.0.0.1', () => process.send?.(portOf(server)));
process.on('disconnect', () => process.exit());
