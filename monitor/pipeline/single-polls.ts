import { systemTimers } from '../../common/time.ts';
import { oneStep } from '../../common/work.ts';
import type { MonitorSettings } from '../config/settings.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import { FinishedPoll, type PollResult } from '../poll/cache-poller.ts';
import type { PollTarget, Probe } from '../poll/poll-targets.ts';
import { connectProbe, type ProbeConnection, type ProbeOptions } from '../poll/probe-connection.ts';
import { AnswerQueue } from './answer-queue.ts';
import { parseResult } from './parse-poll.ts';

export type SinglePollsOptions = Pick<
  ProbeOptions,
  'userAgent' | 'secureContext' | 'gzip' | 'stalls' | 'delay'
>;

export type PollSettings = Pick<
  MonitorSettings,
  'cachePollingProtocol' | 'httpPollingFormat' | 'maxBodyBytes'
>;

/** The options that depend on the purpose of a poll. */
type PurposeOptions = Omit<ProbeOptions, keyof SinglePollsOptions | 'accept' | 'maxBodyBytes' | 'timers'>;

export interface SinglePollConnection extends Pick<ProbeConnection, 'reconnect' | 'close'> {
  /** Sends one poll. After `close`, it calls `done` only if the response had already arrived. */
  poll(done: (parsed: ParseOutcome, result: PollResult) => void, timeoutMs?: number): void;
}

/** Sends health polls outside the schedule, and parses their responses in one queue. */
export class SinglePolls {
  readonly #options: SinglePollsOptions;
  readonly #shapes = new ShapeMemory(0);
  readonly #answers = new AnswerQueue((result) => parseResult(result, 'health', this.#shapes));

  constructor({ userAgent, secureContext, gzip, stalls, delay }: SinglePollsOptions) {
    this.#options = { userAgent, secureContext, gzip, stalls, delay };
  }

  /** Returns a connection to one address of a cache. The caller must close it. */
  connect(
    target: PollTarget,
    probe: Probe,
    { httpPollingFormat: accept, maxBodyBytes }: PollSettings,
    options: PurposeOptions,
  ): SinglePollConnection {
    const { stalls } = this.#options;
    const connection = connectProbe(target, probe, { ...this.#options, ...options, accept, maxBodyBytes });
    return {
      poll: (done, timeoutMs) => {
        const startMs = systemTimers.now();
        const stalledBeforeMs = stalls?.totalAt(startMs) ?? 0;
        connection.fetch((outcome) => {
          const nowMs = systemTimers.now();
          const stalledMs = (stalls?.totalAt(nowMs) ?? 0) - stalledBeforeMs;
          const finished = new FinishedPoll(target, probe, outcome, startMs, nowMs, stalledMs);
          void this.#answers.add(finished, (parsed, result) => oneStep(() => done(parsed, result)));
        }, timeoutMs);
      },
      reconnect: () => connection.reconnect(),
      close: () => connection.close(),
    };
  }
}
