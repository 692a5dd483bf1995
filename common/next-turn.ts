/** Work waits this long for new clients, in ms, so that a flood of connections cannot stop it. */
const LONGEST_WAIT_MS = 25;

let connections = 0;
let waiting: (() => void)[] = [];

/** Servers call this for each connection that they accept. */
export function countConnection(): void {
  connections++;
}

/**
 * Like `setImmediate`, for work that would fill every turn of the event loop. Node.js accepts only one
 * connection per turn, so behind 300 others a router would wait for 300 such turns. Therefore the work skips
 * turns while connections arrive.
 */
export function inNextTurn(action: () => void, now: () => number = () => performance.now()): void {
  const check = (before: number, endMs: number = now() + LONGEST_WAIT_MS): void => {
    if (connections !== before && now() < endMs) return void setImmediate(check, connections, endMs);
    const actions = waiting;
    waiting = [];
    for (const due of actions) due();
  };
  if (waiting.push(action) === 1) setImmediate(check, connections);
}
