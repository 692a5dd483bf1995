import assert from 'node:assert/strict';
import { type CacheName, cacheName, type GroupName, type MonitorName } from '../../../../common/ids.ts';
import type { Family } from '../../../../common/snapshot/polling-protocols.ts';
import { LocalPolls } from '../../../health/local-polls.ts';
import type { ParsedPoll } from '../../../health/parsed-poll.ts';
import { lacksResponse, type Response } from '../../../health/response.ts';
import { statusText } from '../../../health/status-text.ts';
import { type OpenVerdicts, RecordedMachine } from '../../../testing/group-verdicts.ts';
import { TestStates } from '../../../testing/test-states.ts';
import { OlderMonitors } from '../../compat/older-monitors.ts';
import type { Plan } from '../../plans/plan.ts';
import { ReportExchange } from '../../reports/report-exchange.ts';
import type { Actors } from '../../verdict-loop.ts';
import type { Effect } from '../messages.ts';
import { REPLIES, type Request, type Script } from './script.ts';

export type Gossip = Pick<Actors['peering'], 'pollEarly'> & { readonly notifyPeers: () => void };

const ignore = (): void => {};

/** The state machine of one monitor, with the real parts around it. The script stands in for the network. */
export class ScriptedMonitor {
  readonly name: MonitorName;
  readonly group: GroupName;
  readonly states: TestStates;
  readonly verdicts: OpenVerdicts;
  readonly reports: ReportExchange;
  readonly older: OlderMonitors;
  /** More than 1 makes it short of CPU. */
  readonly stalls = { stretch: 1 };
  /** What it does by itself while time passes. */
  readonly does = { tick: true, poll: true, ask: true, answer: true };
  newsDelayMs = 0;
  readonly #script: Script;
  readonly #machine: RecordedMachine;
  /** The caches with a scheduled poll under way, and the family of each one's last. */
  readonly #running = new Set<string>();
  readonly #families = new Map<string, Family>();

  constructor(name: MonitorName, group: GroupName, script: Script, gossip: Gossip) {
    this.name = name;
    this.group = group;
    this.#script = script;
    this.#machine = new RecordedMachine(name);
    const { stalls } = this;
    const actors: Actors = {
      peering: { pollEarly: gossip.pollEarly, hasAsked: true },
      parts: {
        polling: {
          pollSoon: (cache, family) => script.after(1, () => this.does.poll && this.poll(cache, family)),
        },
        extraPolls: { send: (...request) => this.#sendExtra(...request) },
      },
      log: { warning: ignore, info: ignore },
      redistribute: ignore,
    };
    const now = (): number => script.nowMs;
    const { notifyPeers } = gossip;
    const loop = {
      machine: this.#machine,
      isShared: true,
      stalls,
      actors,
      onFault: assert.ifError,
      notifyPeers,
    };
    const states = new TestStates({ ...loop, now, wallNow: now });
    const verdicts = states.decider as OpenVerdicts;
    this.states = states;
    this.verdicts = verdicts;
    this.older = new OlderMonitors({ verdicts, moved: states.moved, now });
    this.reports = new ReportExchange({
      key: name,
      verdicts,
      older: this.older,
      states: states.tracked,
      combined: states.combined,
      moved: states.moved,
      onStatuses: ignore,
    });
  }

  apply({ caches, groups }: Plan, newNames = new Map<CacheName, CacheName>()): void {
    const { verdicts } = groups ?? assert.fail();
    const others = caches.health.monitoredCaches.filter(
      ({ server }) => verdicts.config.owners.get(server.cachegroup)?.includes(this.group) !== true,
    );
    const polledElsewhere = new Set(others.map(({ name }) => name));
    this.states.apply({ ...caches.health, polledElsewhere, newNames }, this.#script.nowMs);
    this.verdicts.configure(verdicts, newNames);
  }

  /** Makes it poll the caches whose names begin with one of these, as after a takeover or a handover. */
  pollOnly(...prefixes: readonly string[]): void {
    const names = this.states.sorted.map(({ monitored }) => monitored.name);
    this.states.setPolledElsewhere(
      new Set(names.filter((name) => !prefixes.some((one) => name.startsWith(one)))),
    );
  }

  /** Starts a scheduled poll, unless one is under way. The IP families take turns. */
  poll(cache: string, wanted?: Family): void {
    const { families = [] } = this.verdicts.known.caches.get(cacheName(cache)) ?? {};
    const family = wanted ?? families.find((one) => one !== this.#families.get(cache)) ?? families[0];
    if (family === undefined || this.#running.has(cache)) return;
    this.#running.add(cache);
    this.#families.set(cache, family);
    const onRetry = (): void => this.verdicts.retried(cacheName(cache), family);
    this.#send({ cache: cacheName(cache), family, kind: 'scheduled' }, onRetry, (poll, response) => {
      this.#running.delete(cache);
      this.states.record(poll, response);
    });
  }

  /** The caches that routers would not use, if this monitor answered them. */
  get down(): string[] {
    return this.states.combined.sorted.flatMap(({ monitored, isAvailable }) =>
      isAvailable ? [] : monitored.name,
    );
  }

  statusOf(cache: string): string {
    return statusText(this.states.combined.get(cacheName(cache))?.served);
  }

  /** Why routers get 503, apart from the readiness gate. Null if they do not. */
  get refusal(): string | null {
    const { network, blindness } = this.verdicts.known;
    return network.cutOffReason(this.#script.nowMs) ?? blindness.reason;
  }

  /** Returns its effects of one kind since a time. */
  effects<Kind extends Effect['kind']>(kind: Kind, sinceMs = 0): Extract<Effect, { kind: Kind }>[] {
    return this.#machine.steps
      .flatMap(({ moment, effects }) => (moment.nowMs >= sinceMs ? effects : []))
      .filter((one): one is Extract<Effect, { kind: Kind }> => one.kind === kind);
  }

  #sendExtra(
    ...[{ cache, family, isProbe, isKnownDead, onRetry }, done]: Parameters<
      Actors['parts']['extraPolls']['send']
    >
  ): void {
    const { monitored } = this.states.get(cache) ?? assert.fail();
    this.#send(
      { cache, family, kind: isProbe ? 'probe' : 'opinion' },
      isKnownDead ? undefined : onRetry,
      (poll, response) => {
        const { durationMs, monotonicMs: endMs, handshakeMs } = poll;
        done({
          evaluation: new LocalPolls().record(monitored, poll),
          response,
          durationMs,
          endMs,
          handshakeMs,
        });
      },
    );
  }

  /**
   * A request is sent again after half the timeout, unless it got a response or a refusal. Only scheduled polls keep
   * their connections.
   */
  #send(
    wanted: Pick<Request, 'cache' | 'family' | 'kind'>,
    onRetry: (() => void) | undefined,
    done: (poll: ParsedPoll, response: Response) => void,
  ): void {
    const script = this.#script;
    const { cache, family, kind } = wanted;
    const { cachegroup } = (this.states.get(cache) ?? assert.fail()).monitored.server;
    const { timeoutMs = 2000 } = this.verdicts.known.caches.get(cache) ?? {};
    const roundTripMs = script.roundTripMs(this.group, script.placeOf(cachegroup));
    const startMs = script.nowMs;
    const attempt = (retry: (() => void) | undefined): void => {
      const request = { ...wanted, cachegroup, monitor: this.name, group: this.group, sentMs: script.nowMs };
      script.requests.push(request);
      const reply = script.replyTo(request);
      const { response, outcome, delayMs = 1 } = typeof reply === 'string' ? REPLIES[reply] : reply;
      if (lacksResponse(response) && response !== 'refused' && retry !== undefined) {
        script.after(timeoutMs / 2, () => {
          retry();
          attempt(undefined);
        });
        return;
      }
      const hasHandshake = response === 'refused' || (response !== 'none' && kind !== 'scheduled');
      script.after(response === 'none' ? startMs + timeoutMs - script.nowMs : roundTripMs + delayMs, () => {
        const times = { endMs: script.nowMs, monotonicMs: script.nowMs, durationMs: script.nowMs - startMs };
        const path = { pathMs: roundTripMs, handshakeMs: hasHandshake ? roundTripMs : undefined };
        done({ cache, family, poller: 'health', outcome, ...times, ...path }, response);
      });
    };
    attempt(onRetry);
  }
}
