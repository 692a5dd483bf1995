import type { CdnName } from '../../common/ids.ts';
import type { KubeApi } from '../../common/kube/api.ts';
import { isConflict, isNotFound } from '../../common/kube/api-error.ts';
import type { Stored } from '../../common/kube/objects.ts';
import { LogThrottle, messageOf } from '../../common/log.ts';
import type { OperatorLog } from '../config/log.ts';
import { isReady, PODS, type PodObject } from '../kube/kinds.ts';
import type { Liveness } from '../leases/liveness.ts';
import { HTTP_PORT } from '../resources/monitor-files.ts';
import { FIELD_MANAGER } from '../resources/names.ts';
import { statusTime } from './conditions.ts';

const PROBE_TIMEOUT_MS = 1500;
const RECHECK_MS = 2000;
/** The API server may have been on the dead node too. The next try uses another connection. */
const MARK_TIMEOUT_MS = 3000;

export interface DeadMonitorsOptions {
  readonly api: KubeApi;
  readonly liveness: Liveness;
  /** Returns a member's pod, or undefined if it has none or this operator does not manage its group. */
  readonly podOf: (member: string) => Stored<PodObject> | undefined;
  /** Returns null if the member's group is unknown. */
  readonly cdnOf: (member: string) => CdnName | null;
  readonly log: OperatorLog;
  readonly onMarked: () => void;
  /** Called when the result of `answers` has changed for a silent member. */
  readonly onAnswer: (member: string) => void;
  /** Monotonic time. */
  readonly nowMs: () => number;
  /** Milliseconds since 1970. */
  readonly wallMs: () => number;
}

/**
 * Takes dead monitors out of the routers' Service, long before Kubernetes notices that a node is dead. If a
 * monitor has missed three Lease renewals and does not answer the operator either, its pod is marked not
 * ready. When its kubelet is back, it undoes that, even without an operator. No pod is marked unless another
 * monitor of the CDN is renewing its Lease.
 *
 * Standbys do this too: the leader may have been on the dead node, and routers cannot wait for an election.
 * If two operators mark a pod, the second gets a conflict.
 */
export class DeadMonitors {
  readonly #options: DeadMonitorsOptions;
  readonly #stop = new AbortController();
  readonly #logThrottle = new LogThrottle();
  /** Suspect → when to check it again; infinite while a check is running. */
  readonly #nextMs = new Map<string, number>();
  /** Suspects that were ready at their last check. */
  readonly #answering = new Set<string>();
  readonly #checks = new Set<Promise<void>>();

  constructor(options: DeadMonitorsOptions) {
    this.#options = options;
  }

  /** Checks all suspects at the same time: several may have been on the dead node. */
  check(): void {
    const { liveness, nowMs } = this.#options;
    for (const member of liveness.members) {
      if (!liveness.isSuspect(member, nowMs())) {
        this.#nextMs.delete(member);
        this.#answering.delete(member);
      } else if (nowMs() >= (this.#nextMs.get(member) ?? 0)) this.#begin(member);
    }
  }

  /** Returns true if a monitor is ready although it does not renew its Lease. */
  answers(member: string): boolean {
    return this.#answering.has(member);
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.settled();
  }

  /** Resolves when no check is running. */
  async settled(): Promise<void> {
    await Promise.all(this.#checks);
  }

  #begin(member: string): void {
    this.#nextMs.set(member, Number.POSITIVE_INFINITY);
    const running = this.#unreadyIfDead(member).finally(() => {
      this.#checks.delete(running);
      this.#nextMs.set(member, this.#options.nowMs() + RECHECK_MS);
    });
    this.#checks.add(running);
  }

  async #unreadyIfDead(member: string): Promise<void> {
    const pod = this.#options.podOf(member);
    const isInService = pod !== undefined && isReady(pod);
    const isAnswering = isInService && (await answers(pod.status?.podIP, this.#stop.signal));
    this.#recordAnswer(member, isAnswering);
    if (!isInService || isAnswering || !this.#isAnotherRenewing(member)) return;
    try {
      await this.#markUnready(pod);
    } catch (error) {
      // The pod has changed or is gone. The next check will see that.
      if (isConflict(error) || isNotFound(error) || this.#stop.signal.aborted) return;
      const message = messageOf(error);
      if (!this.#logThrottle.admit(member, message, this.#options.nowMs())) return;
      this.#logOf(pod).warning(
        `does not answer, but could not be marked not ready: ${message}; retrying; Kubernetes will notice it later`,
      );
    }
  }

  #recordAnswer(member: string, isAnswering: boolean): void {
    if (isAnswering === this.#answering.has(member)) return;
    if (isAnswering) this.#answering.add(member);
    else this.#answering.delete(member);
    this.#options.onAnswer(member);
  }

  /** If no other monitor of the CDN renews its Lease, the operator is probably cut off. */
  #isAnotherRenewing(member: string): boolean {
    const { liveness, cdnOf, nowMs } = this.#options;
    const cdn = cdnOf(member);
    return [...liveness.members].some(
      (other) => other !== member && liveness.isFresh(other, nowMs()) && cdnOf(other) === cdn,
    );
  }

  async #markUnready(pod: Stored<PodObject>): Promise<void> {
    const { api, wallMs, onMarked } = this.#options;
    const { name, namespace = '', resourceVersion } = pod.metadata;
    const conditions = (pod.status?.conditions ?? []).map((condition) =>
      condition.type === 'Ready'
        ? {
            ...condition,
            status: 'False',
            reason: 'MonitorDead',
            message: 'its Lease is stale and it does not answer',
            lastTransitionTime: statusTime(wallMs()),
          }
        : condition,
    );
    await api.mergePatch(
      PODS,
      { name, namespace },
      { metadata: { resourceVersion }, status: { conditions } },
      {
        subresource: 'status',
        fieldManager: FIELD_MANAGER,
        signal: this.#stop.signal,
        deadlineMs: MARK_TIMEOUT_MS,
      },
    );
    onMarked();
    this.#logOf(pod).warning(
      'its Lease is stale and it does not answer: marked not ready, so that routers use other monitors; look at its node',
    );
  }

  #logOf({ metadata }: Stored<PodObject>): ReturnType<OperatorLog['about']> {
    return this.#options.log.about('Pod', `${metadata.namespace ?? ''}/${metadata.name}`);
  }
}

async function answers(address: string | undefined, signal: AbortSignal): Promise<boolean> {
  if (address === undefined) return false;
  const host = address.includes(':') ? `[${address}]` : address;
  try {
    const response = await fetch(`http://${host}:${HTTP_PORT}/readyz`, {
      signal: AbortSignal.any([signal, AbortSignal.timeout(PROBE_TIMEOUT_MS)]),
    });
    await response.body?.cancel();
    return response.ok;
  } catch {
    // Whatever the reason, a router would not get an answer either.
    return false;
  }
}
