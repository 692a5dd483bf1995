/** Work yields to new connections for at most this long, so that a flood of them cannot starve it. */
const MAX_WAIT_MS = 25;

/** No further action starts in an event loop turn after this long. */
const TURN_MS = 6;

let connections = 0;
let isScheduled = false;
let waiting: (() => void)[] = [];

/** Servers call this for each connection that they accept. */
export function countConnection(): void {
  connections++;
}

/**
 * Like `setImmediate`, for work that would otherwise fill every event loop turn. Actions run in order.
 * Node.js accepts one connection per turn, so a router queued behind 300 others would wait for 300 busy
 * turns. The work therefore skips turns while connections are arriving.
 */
export function inNextTurn(action: () => void, now: () => number = () => performance.now()): void {
  waiting.push(action);
  scheduleWaiting(now);
}

function scheduleWaiting(now: () => number): void {
  if (isScheduled || waiting.length === 0) return;
  isScheduled = true;
  const check = (before: number, endMs: number = now() + MAX_WAIT_MS): void => {
    if (connections !== before && now() < endMs) setImmediate(check, connections, endMs);
    else runWaiting(now);
  };
  setImmediate(check, connections);
}

function runWaiting(now: () => number): void {
  const endMs = now() + TURN_MS;
  let started = 0;
  try {
    for (const action of waiting.slice()) {
      started++;
      action();
      if (now() >= endMs) break;
    }
  } finally {
    waiting = waiting.slice(started);
    isScheduled = false;
    scheduleWaiting(now);
  }
}
