import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** The commands available while the demo runs, by name. Each returns a human-readable result. */
export type Commands = Readonly<Record<string, () => string>>;

export interface RunningControls {
  /** Address for the same commands without a keyboard. */
  readonly url: string;
  /** True if there is a terminal, so that the keys work. */
  readonly hasKeys: boolean;
  close(): void;
}

/**
 * Runs a command for a request to `/NAME` on a loopback port, and for the first letter of its name if there
 * is a terminal. `q` and Ctrl-C abort `ending`.
 */
export async function listenToControls(
  commands: Commands,
  ending: AbortController,
): Promise<RunningControls> {
  const named = Object.entries(commands);
  const server = createServer((request, response) => {
    const answer = named.find(([name]) => request.url === `/${name}`)?.[1]();
    response.writeHead(answer === undefined ? 404 : 200, { 'Content-Type': 'text/plain; charset=utf-8' });
    response.end(`${answer ?? `request ${named.map(([name]) => `/${name}`).join(' or ')}`}\n`);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, '127.0.0.1', resolve);
  });
  const { port } = server.address() as AddressInfo;
  const { stdin } = process;
  const onKey = (key: Buffer): void => {
    const pressed = key.toString();
    // Ctrl-C is a normal key in raw mode and sends no signal.
    if (pressed === '\x03' || pressed === 'q') ending.abort();
    else named.find(([name]) => name[0] === pressed)?.[1]();
  };
  const hasKeys = stdin.isTTY === true;
  if (hasKeys) stdin.setRawMode(true).on('data', onKey).resume();
  return {
    url: `http://127.0.0.1:${port}`,
    hasKeys,
    close() {
      if (hasKeys) stdin.setRawMode(false).off('data', onKey).pause();
      server.close();
      server.closeAllConnections();
    },
  };
}
