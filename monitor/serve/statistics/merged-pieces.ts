import { requestProblem } from '../../../common/http/connections.ts';
import type { CacheName } from '../../../common/ids.ts';
import { TextPieces } from '../http/pieces.ts';

/** The text before and after the members of a document, without the last brace. */
export interface Frame {
  readonly head: string;
  readonly tail: string;
}

/** Another monitor that has the statistics of some caches. */
export interface RemoteMonitor {
  /** The name to show: that of the monitor, or of the group if no monitor has reported the caches yet. */
  readonly monitor: string;
  readonly caches: ReadonlySet<CacheName>;
  /**
   * Sends the request; `signal` aborts it. Each line is a JSON object with one cache: `{"name":{…}}`, or
   * `{"name":null}` if the document leaves it out.
   */
  lines(signal: AbortSignal): AsyncIterable<string>;
  /** Called with a readable reason if the response is missing or incomplete. */
  onFailure(reason: string): void;
}

const MEMBER = /^\{(?<name>"[^"\\]*(?:\\.[^"\\]*)*"):(?:\{.*\}|null)\}$/s;
const LEFT_OUT = '":null}';

/**
 * Merges the caches of several monitors into one document. Responses are passed on line by line, so their
 * size does not matter. If a monitor fails, the document stays valid JSON: it has the caches received so far,
 * and a last member `incomplete` with the monitor's name and the reason.
 *
 * @param own writes the members of all caches except the named ones
 */
export async function* mergedPieces(
  { head, tail }: Frame,
  others: readonly RemoteMonitor[],
  own: (names: ReadonlySet<CacheName>) => Iterable<string>,
): AsyncGenerator<string> {
  const failures: Record<string, string> = {};
  const gone = new AbortController();
  // Start all requests now, so that only the slowest one adds to the response time.
  const answers = others.map((other) => linesOf(other, other.lines(gone.signal), gone.signal, failures));
  const text = new TextPieces();
  text.add(head);
  let separator = '';
  try {
    for (const piece of own(new Set(others.flatMap(({ caches }) => [...caches])))) {
      text.add(piece);
      if (piece !== '') separator = ',';
      yield text.isFull ? text.flush() : '';
    }
    for await (const line of interleaved(answers)) {
      if (line.endsWith(LEFT_OUT)) continue;
      text.add(separator + line.slice(1, -1));
      separator = ',';
      yield text.isFull ? text.flush() : '';
    }
    text.add(tail);
    if (Object.keys(failures).length > 0) text.add(`,"incomplete":${JSON.stringify(failures)}`);
    text.add('}');
    yield text.flush();
  } finally {
    gone.abort();
  }
}

/** Passes the lines of several monitors on to another site, which notices by itself if caches are missing. */
export async function* mergedLines(
  others: readonly RemoteMonitor[],
  own: Iterable<string>,
): AsyncGenerator<string> {
  const gone = new AbortController();
  const answers = others.map((other) => linesOf(other, other.lines(gone.signal), gone.signal, {}));
  try {
    yield* own;
    for await (const line of interleaved(answers)) yield `${line}\n`;
  } finally {
    gone.abort();
  }
}

/** Yields the lines that a monitor was asked for. If it fails, the reason goes into `failures`. */
async function* linesOf(
  other: RemoteMonitor,
  lines: AsyncIterable<string>,
  gone: AbortSignal,
  failures: Record<string, string>,
): AsyncGenerator<string> {
  const wanted = new Set(other.caches);
  try {
    for await (const line of lines) {
      if (gone.aborted) return;
      if (wanted.delete(cacheOf(line))) yield line;
    }
    // Their new owner has not reported them yet.
    if (wanted.size > 0) throw new Error(`it does not poll ${wanted.size} of them now`);
  } catch (error) {
    if (gone.aborted) return;
    const reason = requestProblem(error);
    failures[other.monitor] = reason;
    other.onFailure(reason);
  }
}

/** Reads all sources at the same time. A monitor that had to wait for a slow one would hit its write timeout. */
async function* interleaved(sources: readonly AsyncIterator<string>[]): AsyncGenerator<string> {
  const next = async (source: AsyncIterator<string>) => ({ source, step: await source.next() });
  const pending = new Map(sources.map((source) => [source, next(source)]));
  while (pending.size > 0) {
    const { source, step } = await Promise.race(pending.values());
    // It moves to the end, so that the sources take turns.
    pending.delete(source);
    if (step.done === true) continue;
    pending.set(source, next(source));
    yield step.value;
  }
}

function cacheOf(line: string): CacheName {
  const name = MEMBER.exec(line)?.groups?.['name'];
  if (name === undefined) throw new Error(`a line is not about a cache: ${line.slice(0, 80)}`);
  return JSON.parse(name);
}
