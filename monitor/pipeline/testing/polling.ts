import net from 'node:net';
import type { TestContext } from 'node:test';
import { cacheName, deliveryServiceId, monitorName } from '../../../common/ids.ts';
import type { CacheServer } from '../../../common/snapshot/monitoring.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import type { Decider } from '../../peers/decider.ts';
import { pollingParameters } from '../../poll/polling-parameters.ts';
import { Statistics } from '../../stats/statistics.ts';
import {
  cacheServer,
  networkInterface,
  sample,
  settings,
  snapshotOf,
  profile as usualProfile,
} from '../../testing/configs.ts';
import { TestStates } from '../../testing/test-states.ts';
import { planHealth } from '../cache-plan.ts';
import { PollProcessor } from '../poll-processor.ts';
export const edge1 = cacheName('edge-1');

const demo = deliveryServiceId('demo');

export const at = (...addresses: string[]) => ({ interfaces: [networkInterface(addresses)] });

/** A replacement for `net.connect` that fails with this code. */
function failing(code: string): net.Socket {
  const socket = new net.Socket();
  const error = Object.assign(new Error(`connect ${code}`), { code });
  process.nextTick(() => socket.destroy(error));
  return socket;
}
export const refused = (): net.Socket => failing('ECONNREFUSED');
export const noSocket = (): net.Socket => failing('EMFILE');

/** A good answer of the cache. */
export const goodPoll = (changes: Partial<ParsedPoll>): ParsedPoll => ({
  ...{ cache: edge1, poller: 'health', family: 'ipv4', endMs: 0, monotonicMs: 0, durationMs: 5 },
  outcome: { kind: 'sample', sample: sample() },
  ...changes,
});

/** Polls one cache and collects events and errors. It stops with the test. */
export function pollingOf(t: TestContext, changes: (states: TestStates) => Partial<Decider> = () => ({})) {
  const ignore = (): void => {};
  const statistics = new Statistics(monitorName('tm-1'), ignore);
  const states = new TestStates();
  const { events } = states;
  const errors: string[] = [];
  const warnings: string[] = [];
  const polling = new PollProcessor({
    userAgent: 'traffic_monitor/1.2.3',
    seed: 'tm-1',
    states: states.tracked,
    decider: Object.assign(states.decider, changes(states)),
    statistics,
    gate: { update: ignore },
    onWarning: (message) => warnings.push(message),
    onError: (message) => errors.push(message),
    onFault: (error) => errors.push(String(error)),
  });
  t.after(() => polling.stop());
  const { monitor } = settings({}, { statPolling: true });
  /** Applies a snapshot with this cache. The first poll is sent after the test yields to the event loop. */
  const apply = (
    changes: Partial<CacheServer>,
    { isOwn = true, intervalMs = 10, protection = {}, profile = usualProfile() } = {},
  ): void => {
    const deliveryServices = [demo];
    const cache = cacheServer(edge1, { deliveryServices, ...changes });
    const snapshot = snapshotOf({
      caches: [cache],
      profiles: [{ ...profile, protection }],
      deliveryServices,
    });
    const { monitoring } = snapshot;
    const { health, targets } = planHealth(snapshot, monitor);
    const parameters = {
      ...pollingParameters(monitoring),
      healthIntervalMs: intervalMs,
      statIntervalMs: intervalMs,
    };
    const plan = { health, monitoring, crConfigServices: null, parameters, settings: monitor };
    states.apply(health, 0);
    polling.apply(plan, isOwn ? { own: targets, others: [] } : { own: [], others: targets });
    statistics.services.apply(deliveryServices, health.monitoredCaches, 0);
  };
  return { polling, states, statistics, errors, warnings, events, apply };
}
