import type { CacheName } from '../../common/ids.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { interfaceList } from '../health/vitals.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import { type PollTarget, type Probe, planTarget } from '../poll/poll-targets.ts';
import { type PollSettings, SinglePolls, type SinglePollsOptions } from './single-polls.ts';

export interface TrialPollsOptions extends Omit<SinglePollsOptions, 'gzip'> {
  readonly settings: () => PollSettings;
}

/** The error of a poll over each IP family, or null where it has passed. */
type Errors = ReadonlyMap<Family, string | null>;

/** Sends single polls with settings or addresses that are not in force yet, each over a connection of its own. */
export class TrialPolls {
  readonly #options: TrialPollsOptions;
  readonly #signal: AbortSignal;
  readonly #singlePolls: SinglePolls;

  constructor(options: TrialPollsOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#singlePolls = new SinglePolls(options);
  }

  /** Polls a cache over all its IP families. The result is empty if the config does not allow a poll. */
  async poll(cache: CacheName, config: MonitoringConfig): Promise<Errors> {
    const server = config.caches.get(cache);
    const target = server && planTarget(server, config, this.#options.settings().cachePollingProtocol);
    if (server === undefined || typeof target !== 'object' || this.#signal.aborted) return new Map();
    const errors = target.probes.map(async (probe): Promise<[Family, string | null]> => {
      const parsed = await this.#send(target, probe);
      if (parsed.kind === 'error') return [probe.family, parsed.reason];
      const { interfaces } = parsed.sample;
      const missing = server.interfaces.find(({ name, monitor }) => monitor && !interfaces.has(name));
      return [
        probe.family,
        missing
          ? `interface ${missing.name} not found in polled data (the cache reports ${interfaceList(parsed.sample)})`
          : null,
      ];
    });
    return new Map(await Promise.all(errors));
  }

  async #send(target: PollTarget, probe: Probe): Promise<ParseOutcome> {
    const connection = this.#singlePolls.connect(target, probe, this.#options.settings(), {
      keepAlive: false,
      retriesErrors: () => false,
      idleMs: target.timeoutMs,
    });
    const { promise, resolve } = Promise.withResolvers<ParseOutcome>();
    const stop = (): void => resolve({ kind: 'error', reason: 'the trial has ended' });
    // Each poll has a signal of its own, because Node.js warns about many listeners on one.
    const ended = AbortSignal.any([this.#signal]);
    ended.addEventListener('abort', stop);
    connection.poll(resolve);
    return promise.finally(() => {
      ended.removeEventListener('abort', stop);
      connection.close();
    });
  }
}
