import type { CallOptions, KubeApi } from '../../common/kube/api.ts';
import { isAlreadyExists, isConflict, isNotFound, nullIfNotFound } from '../../common/kube/api-error.ts';
import {
  type KubeObject,
  LEASES,
  type Lease,
  type OwnerReference,
  type ResourceKind,
  type Stored,
} from '../../common/kube/objects.ts';
import { type Log, LogThrottle, messageOf } from '../../common/log.ts';
import { type Clock, monotonicClock, systemClock } from '../../common/time.ts';
import { claimed, mayTake, type Observed, observe, released } from './lease-record.ts';

export interface LeaderElectionOptions {
  /** Must have no rate limit, because a renewal must not wait for other calls. */
  readonly api: KubeApi;
  readonly namespace: string;
  /** The name of the Lease. */
  readonly name: string;
  /** Identifies this process. It must be unique forever: no later process may reuse it. */
  readonly identity: string;
  readonly log: Log;
  /** Returns the owner for a new Lease, or null for none. Kubernetes deletes the Lease with its owner. */
  readonly owner?: () => Promise<OwnerReference | null>;
  /** Called each time that this process becomes the leader. */
  readonly onElected: () => void;
  /** Called when leadership is lost, except through `stop`. All of the leader's work must end immediately. */
  readonly onLost: (reason: string) => void;
  readonly timing?: Partial<ElectionTiming>;
  readonly clock?: Clock;
  /** Milliseconds since 1970. */
  readonly wallNow?: () => number;
  /** Uniform in [0, 1). */
  readonly random?: () => number;
}

export interface ElectionTiming {
  /** Standbys take over this long after the last renewal. */
  readonly leaseMs: number;
  /**
   * The leader gives up after this long without a renewal. Well below `leaseMs`, so that there are never two.
   */
  readonly renewMs: number;
  /** The pause between two attempts. */
  readonly retryMs: number;
}

const TIMING: ElectionTiming = { leaseMs: 15_000, renewMs: 10_000, retryMs: 2000 };

/** Makes one of several processes the leader: the one that holds a Lease and keeps renewing it. */
export class LeaderElection {
  readonly #options: LeaderElectionOptions;
  readonly #timing: ElectionTiming;
  readonly #clock: Clock;
  readonly #wallNow: () => number;
  readonly #stop = new AbortController();
  readonly #logThrottle = new LogThrottle();
  #observed: Observed | null = null;
  /** Start of the last successful renewal, which is before others saw it, or null if not the leader. */
  #renewedMs: number | null = null;
  #running: Promise<void> | null = null;

  constructor(options: LeaderElectionOptions) {
    this.#options = options;
    this.#timing = { ...TIMING, ...options.timing };
    this.#clock = options.clock ?? monotonicClock;
    this.#wallNow = options.wallNow ?? systemClock.now;
  }

  /** False as soon as the renewal is late, even if this process was stopped and has not noticed it yet. */
  get isLeader(): boolean {
    return this.#renewedMs !== null && this.#clock.now() - this.#renewedMs < this.#timing.renewMs;
  }

  /** The last known holder of the Lease, or empty if there is none. */
  get leader(): string {
    return this.#observed?.lease.spec?.holderIdentity ?? '';
  }

  start(): void {
    if (this.#running !== null) throw new Error('leader election: started twice');
    this.#running = this.#run();
  }

  /** Releases the Lease, so that a standby need not wait. End all of the leader's work first. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
    if (this.#renewedMs === null) return;
    this.#renewedMs = null;
    await this.#release();
  }

  async #run(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      await this.#round();
      if (this.#stop.signal.aborted) return;
      await this.#clock.sleep(this.#pauseMs(), this.#stop.signal);
    }
  }

  #pauseMs(): number {
    const { random = Math.random } = this.#options;
    const { retryMs } = this.#timing;
    // Jitter keeps the standbys from retrying in lockstep.
    if (this.#renewedMs === null) return retryMs * (1 + 0.2 * random());
    return Math.min(retryMs, this.#leftMs(this.#renewedMs));
  }

  /** Returns how long this process stays the leader without another renewal. */
  #leftMs(renewedMs: number): number {
    return Math.max(0, this.#timing.renewMs - (this.#clock.now() - renewedMs));
  }

  async #round(): Promise<void> {
    const startMs = this.#clock.now();
    this.#loseIfLate();
    const { log, name, namespace, identity, onElected } = this.#options;
    const topic = `Lease ${namespace}/${name}`;
    try {
      const isHeld = await this.#claim(startMs);
      if (this.#logThrottle.reset(topic)) log.info(`${topic}: can be read and written again`);
      if (!isHeld) return this.#lose(`${this.leader} holds the Lease now`);
      const wasLeader = this.#renewedMs !== null;
      this.#renewedMs = startMs;
      if (wasLeader || this.#stop.signal.aborted) return;
      log.info(`${topic}: ${identity} is the leader`);
      onElected();
    } catch (error) {
      if (this.#stop.signal.aborted) return;
      const message =
        isConflict(error) || isAlreadyExists(error) ? 'another process has changed it' : messageOf(error);
      if (this.#logThrottle.admit(topic, message, this.#clock.now()))
        log.warning(`${topic}: ${message}; ${this.#consequence()}`);
      this.#loseIfLate();
    }
  }

  #consequence(): string {
    if (this.#renewedMs === null) return 'this process is not the leader; retrying';
    const leftMs = Math.round(this.#leftMs(this.#renewedMs));
    return `this process stays the leader for ${leftMs} ms more; retrying until then`;
  }

  /**
   * Acquires or renews the Lease if possible, and returns true if we hold it.
   *
   * @throws ApiError, UnreachableError if that is not known
   */
  async #claim(startMs: number): Promise<boolean> {
    const { api, namespace, name, identity } = this.#options;
    const last = this.#observed?.lease;
    // The leader need not read the Lease before renewing it, unless another process has changed it.
    if (this.#renewedMs !== null && last !== undefined && (await this.#renew(last))) return true;
    let lease: Stored<Lease>;
    try {
      lease = await api.get(LEASES, { namespace, name }, this.#call());
    } catch (error) {
      if (!isNotFound(error)) throw error;
      const owner = (await this.#options.owner?.()) ?? null;
      const owned = owner === null ? {} : { ownerReferences: [owner] };
      const wanted = { metadata: { name, namespace, ...owned }, spec: this.#spec(null) };
      this.#observed = observe(null, await api.create(LEASES, wanted, this.#call()), startMs);
      return true;
    }
    this.#observed = observe(this.#observed, lease, this.#clock.now());
    if (!mayTake(this.#observed, identity, this.#clock.now())) return false;
    await this.#write(lease);
    return true;
  }

  /** Returns false if another process has changed or deleted the Lease. */
  async #renew(last: Stored<Lease>): Promise<boolean> {
    try {
      await this.#write(last);
      return true;
    } catch (error) {
      if (isConflict(error) || isNotFound(error)) return false;
      throw error;
    }
  }

  async #write(lease: Stored<Lease>): Promise<void> {
    const spec = this.#spec(lease.spec ?? null);
    const written = await this.#options.api.replace(LEASES, { ...lease, spec }, this.#call());
    this.#observed = observe(this.#observed, written, this.#clock.now());
  }

  /** Two tries must fit into `renewMs`, even if one hangs, and no try may outlast the leadership. */
  #call(): CallOptions {
    const { renewMs } = this.#timing;
    const leftMs = this.#renewedMs === null ? renewMs : this.#leftMs(this.#renewedMs);
    return { signal: this.#stop.signal, deadlineMs: Math.max(1, Math.min(renewMs / 2, leftMs)) };
  }

  #spec(before: Lease['spec'] | null): NonNullable<Lease['spec']> {
    const { identity } = this.#options;
    const durationSeconds = Math.ceil(this.#timing.leaseMs / 1000);
    return claimed(before, { identity, durationSeconds, timeMs: this.#wallNow() });
  }

  async #release(): Promise<void> {
    const { log, namespace, name } = this.#options;
    const lease = this.#observed?.lease;
    if (lease === undefined) return;
    try {
      await this.#clearHolder(lease);
      log.info(`Lease ${namespace}/${name}: released`);
    } catch (error) {
      log.warning(
        `Lease ${namespace}/${name}: not released: ${messageOf(error)}; another process takes over after ${this.#timing.leaseMs} ms`,
      );
    }
  }

  /** @throws ApiError, UnreachableError if it may still be ours */
  async #clearHolder(lease: Stored<Lease>): Promise<void> {
    const { api, namespace, name, identity } = this.#options;
    const call = { deadlineMs: this.#timing.retryMs };
    const replace = (last: Stored<Lease>): Promise<unknown> =>
      api.replace(LEASES, { ...last, spec: released(last.spec, this.#wallNow()) }, call);
    try {
      await replace(lease);
    } catch (error) {
      if (!isConflict(error)) throw error;
      // An aborted renewal may still have been carried out.
      const now = await api.get(LEASES, { namespace, name }, call);
      if (now.spec?.holderIdentity === identity) await replace(now);
    }
  }

  #loseIfLate(): void {
    if (this.#renewedMs === null || this.isLeader) return;
    this.#lose(`the Lease could not be renewed for ${this.#timing.renewMs} ms`);
  }

  #lose(reason: string): void {
    if (this.#renewedMs === null) return;
    this.#renewedMs = null;
    const { log, name, namespace, onLost } = this.#options;
    log.error(`Lease ${namespace}/${name}: no longer the leader: ${reason}`);
    onLost(reason);
  }
}

const DEADLINE_MS = 2000;

const SERVICE_ACCOUNTS: ResourceKind<KubeObject> = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  plural: 'serviceaccounts',
  scope: 'namespaced',
};

/**
 * Returns this process's service account as an owner, or null if it is unknown or does not exist. Unlike pods
 * and ReplicaSets, it lasts as long as the installation.
 */
export async function serviceAccountOwner(
  api: KubeApi,
  { namespace, serviceAccount }: { readonly namespace: string; readonly serviceAccount: string | null },
): Promise<OwnerReference | null> {
  if (serviceAccount === null) return null;
  const at = { namespace, name: serviceAccount };
  const found = await api.get(SERVICE_ACCOUNTS, at, { deadlineMs: DEADLINE_MS }).catch(nullIfNotFound);
  const { apiVersion, kind } = SERVICE_ACCOUNTS;
  return found && { apiVersion, kind, name: found.metadata.name, uid: found.metadata.uid };
}
