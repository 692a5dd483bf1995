/** Knows when a router last asked this monitor, or any that it hears. All times are monotonic. */

import type { Overview } from '../api/web-ui-routes.ts';

/** A client counts as a router when it asks again within this time. */
const ROUTER_MS = 60_000;

/** People run these tools, but so do scripts that feed a router. They count once they keep asking for `SCRIPT_MS`. */
const HAND_TOOLS = /^(curl|Wget|HTTPie)\//;
const SCRIPT_MS = 600_000;

/** Its address is listed for this long. */
const LISTED_MS = 15_000;

/** The longest time that news takes to another monitor and back. */
const MAX_DELAY_MS = 3000;

const MAX_ADDRESSES = 1000;
const MAX_NAMED = 5;
const MAX_NAME_LENGTH = 253;

export type Routers = NonNullable<Overview['routers']>;

/** The last request, as monitors pass it on. */
export type RouterRow = readonly [monitor: string, ageMs: number];

interface Client {
  /** The first and the last of its requests that are less than `ROUTER_MS` apart. */
  readonly firstMs: number;
  readonly timeMs: number;
  readonly isRouter: boolean;
}

export class RouterActivity {
  readonly #self: () => string;
  /** The last request of each client, least recent first. */
  readonly #clients = new Map<string, Client>();
  /** `monitor` is null for this one. */
  #last: { readonly monitor: string | null; readonly timeMs: number } | null = null;

  constructor(self: () => string) {
    this.#self = self;
  }

  asked(address: string, timeMs: number, userAgent = ''): void {
    const known = this.#clients.get(address);
    const isRepeated = known !== undefined && timeMs - known.timeMs < ROUTER_MS;
    const firstMs = isRepeated ? known.firstMs : timeMs;
    const isRouter =
      isRepeated && (known.isRouter || timeMs - firstMs >= SCRIPT_MS || !HAND_TOOLS.test(userAgent));
    this.#clients.delete(address);
    this.#clients.set(address, { firstMs, timeMs, isRouter });
    if (this.#clients.size > MAX_ADDRESSES) this.#clients.delete(this.#clients.keys().next().value ?? '');
    if (isRouter) this.#last = { monitor: null, timeMs };
  }

  /** Returns null if no request is known. */
  row(nowMs: number): RouterRow | null {
    return this.#last && [this.#last.monitor ?? this.#self(), Math.round(nowMs - this.#last.timeMs)];
  }

  /** Takes the `row` of another monitor. An invalid one is ignored. */
  receive(row: unknown, nowMs: number): void {
    const [monitor, ageMs] = Array.isArray(row) ? row : [];
    if (typeof monitor !== 'string' || monitor.length > MAX_NAME_LENGTH) return;
    if (!Number.isSafeInteger(ageMs) || ageMs < 0) return;
    // Each hop hides its delay, so a request that comes back would look newer and never grow old.
    if (nowMs - ageMs > (this.#last?.timeMs ?? Number.NEGATIVE_INFINITY) + MAX_DELAY_MS)
      this.#last = { monitor, timeMs: nowMs - ageMs };
  }

  summary(nowMs: number): Routers {
    const [monitor = null, ageMs = null] = this.row(nowMs) ?? [];
    const addresses = [...this.#clients]
      .filter(([, { timeMs, isRouter }]) => isRouter && nowMs - timeMs < LISTED_MS)
      .map(([address]) => address.replace(/^::ffff:/, ''))
      .sort();
    return { ageMs, monitor, addresses: { count: addresses.length, first: addresses.slice(0, MAX_NAMED) } };
  }
}
