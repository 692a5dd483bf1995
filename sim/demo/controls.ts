import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Screen } from './screen.ts';

/** Something that the user can do while the demo runs. */
export interface Command {
  /** Its path on the control port. Its key is the first letter. */
  readonly name: string;
  readonly help: string;
  /** Returns a human-readable result. */
  run(): string;
}

export interface RunningControls {
  /** Address for the commands without a keyboard. */
  readonly url: string;
  /** True if there is a terminal, so that the keys work. */
  readonly hasKeys: boolean;
  close(): void;
}

export type Keys = Readonly<Record<string, () => unknown>>;

const [CTRL_C, CTRL_Z, CTRL_BACKSLASH] = ['\x03', '\x1a', '\x1c'];

/**
 * Runs a command for a request to `/NAME` on a loopback port, and handles `keys` if there is a terminal.
 * `q` and Ctrl-C abort `ending`.
 */
export async function listenToControls(
  commands: readonly Command[],
  keys: Keys,
  { screen, ending }: { readonly screen: Screen; readonly ending: AbortController },
): Promise<RunningControls> {
  const server = createServer((request, response) => {
    const answer = commands.find(({ name }) => request.url === `/${name}`)?.run();
    response.writeHead(answer === undefined ? 404 : 200, { 'Content-Type': 'text/plain; charset=utf-8' });
    response.end(`${answer ?? `request ${commands.map(({ name }) => `/${name}`).join(' or ')}`}\n`);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, '127.0.0.1', resolve);
  });
  const { port } = server.address() as AddressInfo;
  const { stdin } = process;
  const hasKeys = stdin.isTTY === true;
  const quit = (): void => ending.abort();
  // Gives the terminal back to the shell. `process.kill` returns when the shell resumes the demo.
  const suspend = (pid: number): void =>
    screen.without(() => {
      if (hasKeys) stdin.setRawMode(false);
      process.off('SIGTSTP', onStopSignal).kill(pid, 'SIGTSTP');
      process.on('SIGTSTP', onStopSignal);
      if (hasKeys) stdin.setRawMode(true);
    });
  const onStopSignal = (): void => suspend(process.pid);
  // In raw mode the terminal sends no signals. Process 0 is the whole job, which includes npm.
  const all: Keys = { ...keys, q: quit, [CTRL_C]: quit, [CTRL_BACKSLASH]: quit, [CTRL_Z]: () => suspend(0) };
  const onInput = (input: Buffer): void => {
    for (const key of keysIn(input.toString(), all)) all[key]?.();
  };
  process.on('SIGTSTP', onStopSignal);
  // A closed terminal fails reads and mode changes.
  if (hasKeys) stdin.on('error', quit).setRawMode(true).on('data', onInput).resume();
  return {
    url: `http://127.0.0.1:${port}`,
    hasKeys,
    close() {
      process.off('SIGTSTP', onStopSignal);
      if (hasKeys) stdin.setRawMode(false).off('data', onInput).pause();
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Pasted text and the sequences of arrow keys contain letters too, so input with an unknown key is ignored. */
export function keysIn(input: string, known: Keys): string[] {
  if (input.includes(CTRL_C)) return [CTRL_C];
  const pressed = [...input.toLowerCase()];
  return pressed.every((key) => key in known) ? pressed : [];
}
