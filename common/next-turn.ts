/** Work waits this long for new clients, in ms, so that a flood of connections cannot stop it. */
const LONGEST_WAIT_MS = 25;

/** No more work begins in a turn after this long, in ms. */
const TURN_MS = 6;

let connections = 0;
let isPlanned = false;
let waiting: (() => void)[] = [];

/** Servers call this for each connection that they accept. */
export function countConnection(): void {
  connections++;
}

/**
 * Like `setImmediate`, for work that would fill every turn of the event loop. If there is much of it, some waits
 * for a later turn, in its order. Node.js accepts only one connection per turn, so behind 300 others a router
 * would wait for 300 such turns. Therefore the work skips turns while connections arrive.
 */
export function inNextTurn(action: () => void, now: () => number = () => performance.now()): void {
  waiting.push(action);
  plan(now);
}

function plan(now: () => number): void {
  if (isPlanned || waiting.length === 0) return;
  isPlanned = true;
  const check = (before: number, endMs: number = now() + LONGEST_WAIT_MS): void => {
    if (connections !== before && now() < endMs) setImmediate(check, connections, endMs);
    else runSome(now);
  };
  setImmediate(check, connections);
}

function runSome(now: () => number): void {
  const endMs = now() + TURN_MS;
  let begun = 0;
  try {
    for (const action of waiting.slice()) {
      begun++;
      action();
      if (now() >= endMs) break;
    }
  } finally {
    waiting = waiting.slice(begun);
    isPlanned = false;
    plan(now);
  }
}
