import { messageOf } from '../../common/log.ts';
import type { Clock } from '../../common/time.ts';

export interface RouterCheckOptions {
  /** CrStates at the Service that routers use. */
  readonly url: string;
  readonly deadlineMs: number;
  readonly clock: Clock;
}

const POLL_INTERVAL_MS = 1000;
const REQUEST_TIMEOUT_MS = 5000;

/**
 * Requests CrStates as a router does, until a response contains caches. Returns a one-line summary.
 *
 * @throws {Error} with the last failure, if there is no such response by the deadline
 */
export async function checkRouterService({ url, deadlineMs, clock }: RouterCheckOptions): Promise<string> {
  const endMs = clock.now() + deadlineMs;
  for (;;) {
    try {
      return summaryOf(await ask(url));
    } catch (error) {
      if (clock.now() >= endMs) {
        throw new Error(
          `${url}: ${messageOf(error)}. Look at the groups (kubectl get tmg) and at the log of a monitor`,
        );
      }
    }
    await clock.sleep(POLL_INTERVAL_MS, new AbortController().signal);
  }
}

async function ask(url: string): Promise<unknown> {
  let response: Response;
  try {
    response = await fetch(url, {
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      headers: { connection: 'close' },
    });
  } catch (error) {
    const cause = error instanceof Error ? error.cause : undefined;
    throw new Error(`no answer: ${messageOf(cause ?? error)}`);
  }
  const text = await response.text();
  if (response.status !== 200) throw new Error(`${response.status}: ${text.trim().slice(0, 200)}`);
  return JSON.parse(text);
}

function summaryOf(states: unknown): string {
  const { caches = {}, deliveryServices = {} } = (states ?? {}) as Partial<CrStates>;
  const all = Object.values(caches);
  if (all.length === 0) throw new Error('the answer contains no caches');
  const available = all.filter(({ isAvailable }) => isAvailable).length;
  return `${available} of ${all.length} caches are available, ${Object.keys(deliveryServices).length} delivery services`;
}

interface CrStates {
  readonly caches: Readonly<Record<string, { readonly isAvailable: boolean }>>;
  readonly deliveryServices: Readonly<Record<string, unknown>>;
}
