import { Connection, type Route } from './machine/connection.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { PORTS } from './world.ts';

export interface Answer {
  readonly status: number;
  readonly body: string;
}

/** Requests a route of each monitor at the same moment. A dead or stalled monitor gives null. */
export async function askAll(
  cdn: SimulatedCdn,
  monitors: readonly SimulatedMonitor[],
  target: string,
  withinMs = 0,
): Promise<(Answer | null)[]> {
  const responses = monitors.map(({ machine }) => {
    const chunks: Buffer[] = [];
    const accept = machine.listeners.get(PORTS.http);
    if (accept === undefined) return chunks;
    const route: Route = { client: 'router', fate: () => 'open', delayMs: () => 0, accept };
    const connection = new Connection(cdn.clock, route, (packet) => {
      if (packet === 'open') connection.send('server', Buffer.from(`GET ${target} HTTP/1.0\r\n\r\n`));
      else if (typeof packet === 'string') connection.close('client');
      else chunks.push(packet);
    });
    return chunks;
  });
  await cdn.run(withinMs);
  return responses.map((chunks) => {
    const [, status, body] = /^\S+ (\d+).*?\r\n\r\n(.*)/s.exec(Buffer.concat(chunks).toString()) ?? [];
    return body === undefined ? null : { status: Number(status), body };
  });
}
