import { type CpuMeter, Slicer } from '../../common/slicer.ts';
import type { Work } from '../../common/work.ts';
import type { ParsedPoll, PollerName } from '../health/cache-state.ts';
import type { ShapeMemory } from '../parse/shape-memory.ts';
import { TOO_LARGE } from '../parse/unreadable.ts';
import { type BodyBudget, cacheBodies } from '../poll/body-budget.ts';
import { type PollResult, SMALL_BYTES } from '../poll/cache-poller.ts';
import { fetchFailure, ResponseError } from '../poll/fetch-failure.ts';
import { polledCacheInSteps, polledWith } from './polled-cache.ts';

/** Larger answers wait in a queue of their own, so that they do not delay the usual ones. */
const HUGE_BYTES = 2 ** 20;

/** Several times what the largest allowed payload takes. */
const MOST_PARSE_CPU_MS = 3000;

/** Whether a result is cheap enough to need no queue. */
export const isQuick = ({ outcome }: PollResult, poller: PollerName): boolean =>
  outcome.kind === 'failure' || (poller === 'health' && outcome.body.length <= SMALL_BYTES);

/**
 * Parses large answers in slices, one at a time in each queue, so that only a few are in memory as objects.
 * Those that wait count against the budget of all bodies.
 */
export class AnswerQueue {
  readonly #poller: PollerName;
  readonly #shapes: ShapeMemory;
  readonly #budget: BodyBudget;
  readonly #usual = new Slicer({ isSerial: true });
  readonly #huge = new Slicer({ isSerial: true });

  constructor(poller: PollerName, shapes: ShapeMemory, budget: BodyBudget = cacheBodies) {
    this.#poller = poller;
    this.#shapes = shapes;
    this.#budget = budget;
  }

  /**
   * @param use gets the parsed answer, and the result, which is a failure if the answer was evicted
   * @returns the CPU time of parsing and using it, in ms
   */
  add(result: PollResult, use: (polled: ParsedPoll, result: PollResult) => Work): Promise<number> {
    const bytes = result.outcome.kind === 'answer' ? result.outcome.body.length : 0;
    const waiting = new Waiting(result);
    if (!this.#budget.hold(waiting, bytes)) waiting.evict();
    const slicer = bytes > HUGE_BYTES ? this.#huge : this.#usual;
    return slicer.run(this.#read(waiting, use), waiting).then(() => waiting.cpuMs);
  }

  *#read(waiting: Waiting, use: (polled: ParsedPoll, result: PollResult) => Work): Work {
    this.#budget.release(waiting);
    const { result } = waiting;
    const parsing = polledCacheInSteps(result, this.#poller, this.#shapes);
    let step = parsing.next();
    for (; step.done !== true && waiting.cpuMs <= MOST_PARSE_CPU_MS; step = parsing.next()) yield;
    const reason = `${TOO_LARGE}: parsing it takes more than ${MOST_PARSE_CPU_MS} ms of CPU time`;
    yield* use(step.value ?? polledWith(result, this.#poller, { kind: 'error', reason }), result);
  }
}

/** The only reference to an answer that waits, so that evicting it frees its memory. */
class Waiting implements CpuMeter {
  cpuMs = 0;
  result: PollResult;

  constructor(result: PollResult) {
    this.result = result;
  }

  evict(): void {
    const failure = { ...fetchFailure(new ResponseError('crowded out'), '', 'body'), status: 200 };
    this.result = { ...this.result, outcome: { kind: 'failure', failure } };
  }
}
