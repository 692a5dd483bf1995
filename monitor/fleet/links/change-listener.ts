import { backoffDelay } from '../../../common/backoff.ts';
import type { HttpClient } from '../../../common/http/client.ts';
import { Spacing } from '../../../common/spacing.ts';
import { monotonicClock } from '../../../common/time.ts';
import { NEWS_ROUTE } from '../../api/paths.ts';
import { secureUrl } from '../../poll/redirect.ts';

/** The other monitor sends something every 15 s, so a connection that is silent for this long is dead. */
const IDLE_TIMEOUT_MS = 40_000;

/** Applies to connecting, and again to the response headers. */
const OPEN_TIMEOUT_MS = 5000;

/** The delay before reconnecting doubles after each failed attempt, up to the maximum. */
const FIRST_DELAY_MS = 1000;
const MAX_DELAY_MS = 15_000;

export const LISTENER_TIMEOUTS = {
  connectTimeoutMs: OPEN_TIMEOUT_MS,
  headersTimeoutMs: OPEN_TIMEOUT_MS,
  bodyTimeoutMs: IDLE_TIMEOUT_MS,
};

/** Starts listening for change notifications of the monitor that is polled at `url`. */
export type Listen = (url: string, onChange: () => void) => { close(): void };

/** Called with the parsed value of each `news` field in the stream. */
export type OnNews = (news: unknown) => void;

/** A longer line is no news. */
export const MAX_LINE_LENGTH = 65_536;

/** Returns a `Listen` that connects to the `/api/verdict-news` route of each monitor. */
export const changeListeners =
  (
    userAgent: string,
    clients: { listenerFor(url: string): Pick<HttpClient, 'get'> },
    onNews?: OnNews,
  ): Listen =>
  (url, onChange) =>
    new ChangeListener({
      url: new URL(NEWS_ROUTE, url).href,
      userAgent,
      onChange,
      onNews,
      client: clients.listenerFor(url),
    });

export interface ChangeListenerOptions {
  /** The URL of another monitor's `/api/verdict-news`. */
  readonly url: string;
  readonly userAgent: string;
  /** Called when the verdicts of the other monitor may have changed. */
  readonly onChange: () => void;
  readonly onNews?: OnNews | undefined;
  readonly client: Pick<HttpClient, 'get'>;
}

/** Listens for another monitor's change notifications. It only saves time: the next poll finds them too. */
export class ChangeListener {
  readonly #options: ChangeListenerOptions;
  readonly #closing = new AbortController();

  constructor(options: ChangeListenerOptions) {
    this.#options = options;
    void this.#keepListening();
  }

  close(): void {
    this.#closing.abort();
  }

  async #keepListening(): Promise<void> {
    const { signal } = this.#closing;
    for (let failures = 0; !signal.aborted; failures++) {
      if (await this.#listen(this.#options.url)) failures = 0;
      await monotonicClock.sleep(backoffDelay(FIRST_DELAY_MS, MAX_DELAY_MS, failures), signal);
    }
  }

  /** Resolves when the connection ends. Returns false if there was no event stream, as with a Go monitor. */
  async #listen(url: string): Promise<boolean> {
    const { userAgent, onChange, onNews, client } = this.#options;
    let isStream = false;
    try {
      const { statusCode, headers, body } = await client.get(url, {
        keepAlive: false,
        signal: this.#closing.signal,
        headers: { 'user-agent': userAgent, accept: 'text/event-stream' },
      });
      isStream = statusCode === 200 && String(headers['content-type']).startsWith('text/event-stream');
      if (!isStream) {
        await body.dump();
        const secure = secureUrl(String(headers.location ?? ''), url);
        return secure === null ? false : await this.#listen(secure);
      }
      // Something may have changed before the stream was open.
      onChange();
      let rest = '';
      for await (const text of body.setEncoding('utf8')) {
        const lines = `${rest}${text}`.split('\n');
        rest = lines.pop()?.slice(0, MAX_LINE_LENGTH) ?? '';
        for (const line of lines) if (line.startsWith('news:')) onNews?.(JSON.parse(line.slice(5)));
        if (lines.some((line) => line.startsWith('data:'))) onChange();
      }
    } catch {
      // The regular polls of that monitor run into the same problem, and report it.
    }
    // The other monitor may have stopped, which invalidates its last verdicts.
    if (isStream && !this.#closing.signal.aborted) onChange();
    return isStream;
  }
}

const SPACING_FRACTION = 0.25;
const MAX_SPACING_MS = 1000;

/** Minimum time between the early polls of two members, if many announce a change at the same time. */
const MIN_GAP_MS = 20;

/**
 * Returns the minimum time between two early polls: a quarter of the interval or one second, whichever is
 * less. All members together get at most fifty early polls a second.
 * @param intervalMs time between two regular polls
 * @param count number of members that may announce a change
 */
export const earlySpacingMs = (intervalMs: number, count: number): number =>
  Math.max(Math.min(MAX_SPACING_MS, SPACING_FRACTION * intervalMs), MIN_GAP_MS * count);

/** Polls a member ahead of its regular poll when it announces a change. */
export class EarlyPolls {
  readonly #spacingMs: () => number;
  readonly #poll: () => boolean;
  readonly #spacing = new Spacing();
  #next: { readonly timer: NodeJS.Timeout; readonly dueMs: number } | null = null;

  /**
   * @param spacingMs returns the minimum time between two early polls
   * @param poll starts a poll; returns false if one is already running, which may have started before the
   * change
   */
  constructor(spacingMs: () => number, poll: () => boolean) {
    this.#spacingMs = spacingMs;
    this.#poll = poll;
  }

  /** @param burst as in `Spacing` */
  request(burst = 1): void {
    const nowMs = performance.now();
    const dueMs = Math.max(nowMs, this.#spacing.nextMs(this.#spacingMs(), burst));
    if (this.#next !== null && this.#next.dueMs <= dueMs) return;
    this.close();
    this.#next = { timer: setTimeout(() => this.#run(), dueMs - nowMs), dueMs };
  }

  /** Like `request`, but starts the poll before it returns if the spacing allows that. */
  requestNow(): void {
    if (this.#next !== null) return;
    if (performance.now() >= this.#spacing.nextMs(this.#spacingMs())) this.#run();
    else this.request();
  }

  close(): void {
    clearTimeout(this.#next?.timer);
  }

  #run(): void {
    this.#next = null;
    this.#spacing.addRun(performance.now(), this.#spacingMs());
    if (!this.#poll()) this.request();
  }
}
