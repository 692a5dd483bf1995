import { type CpuMeter, Slicer } from '../../common/slicer.ts';
import type { Work } from '../../common/work.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import { TOO_LARGE } from '../parse/unreadable.ts';
import { type BodyBudget, cacheBodies } from '../poll/body-budget.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import { evictedOutcome } from '../poll/fetch-outcome.ts';

/** Larger answers wait in a separate queue, so that they do not delay the usual ones. */
const HUGE_BYTES = 2 ** 20;

/** The largest allowed payload needs a fraction of this. */
const MAX_PARSE_CPU_MS = 3000;

type Parser = (result: PollResult) => Work<ParseOutcome>;

/** Receives the parsed answer and its result. The result is a failure if the answer was evicted. */
type Handler = (outcome: ParseOutcome, result: PollResult) => Work;

/**
 * Parses large answers in slices, one at a time in each queue, so that only a few are in memory as objects.
 * Queued answers count against the memory budget of all bodies.
 */
export class AnswerQueue {
  readonly #parse: Parser;
  readonly #budget: BodyBudget;
  readonly #usual = new Slicer({ isSerial: true });
  readonly #huge = new Slicer({ isSerial: true });

  constructor(parse: Parser, budget: BodyBudget = cacheBodies) {
    this.#parse = parse;
    this.#budget = budget;
  }

  /** Queues a result. Resolves once it is handled. */
  add(result: PollResult, handle: Handler): Promise<void> {
    const bytes = result.outcome.kind === 'answer' ? result.outcome.body.length : 0;
    const queued = new QueuedAnswer(result);
    if (!this.#budget.reserve(queued, bytes)) queued.evict();
    const slicer = bytes > HUGE_BYTES ? this.#huge : this.#usual;
    return slicer.run(this.#read(queued, handle), queued);
  }

  *#read(queued: QueuedAnswer, handle: Handler): Work {
    this.#budget.release(queued);
    const { result } = queued;
    const parsing = this.#parse(result);
    let step = parsing.next();
    for (; step.done !== true && queued.cpuMs <= MAX_PARSE_CPU_MS; step = parsing.next()) yield;
    const reason = `${TOO_LARGE}: parsing it takes more than ${MAX_PARSE_CPU_MS} ms of CPU time`;
    yield* handle(step.value ?? { kind: 'error', reason, isTooLarge: true }, result);
    if (result.outcome.kind === 'answer') free(result.outcome.body);
  }
}

/**
 * Frees a body at once. Left to the garbage collector, bodies cause several collections of the whole heap a
 * second, which take a third of the CPU time. A small body shares its memory with others, so it stays.
 */
function free({ buffer, length }: Buffer): void {
  if (buffer instanceof ArrayBuffer && length > Buffer.poolSize / 2) buffer.transfer(0);
}

/** Holds the only reference to a queued answer, so that evicting it frees its memory. */
class QueuedAnswer implements CpuMeter {
  cpuMs = 0;
  result: PollResult;

  constructor(result: PollResult) {
    this.result = result;
  }

  evict(): void {
    this.result = { ...this.result, outcome: evictedOutcome() };
  }
}
