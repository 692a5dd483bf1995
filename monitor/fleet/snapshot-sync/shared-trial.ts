import type { CacheName } from '../../../common/ids.ts';
import {
  changedSettings,
  changesCaches,
  type PollChanges,
  pollChanges,
} from '../../../common/snapshot/guards/poll-changes.ts';
import type { TrialResult } from '../../../common/snapshot/guards/poll-trials.ts';
import type { TrialFailure } from '../../../common/snapshot/guards/shrink-guard.ts';
import { dateOfId, snapshotId } from '../../../common/snapshot/guards/snapshot-id.ts';
import type { Clock } from '../../../common/time.ts';
import type { MonitorResult, TrialState } from '../../api/snapshot-state-route.ts';
import type { Contact } from './contacts.ts';
import type { SampleResult, TrySample } from './trial-polls.ts';

/** The longest wait for the results of other monitors, after this one's own. */
export const TRIAL_WAIT_MS = 10_000;
const WAIT_STEP_MS = 100;

/** After this long without news of a monitor, others may refute its failure. */
export const GONE_MS = 45_000;

export interface SharedTrialOptions {
  /** As `monitor` in `SnapshotState`. */
  readonly self: string;
  readonly clock: Clock;
  readonly trySample: TrySample;
  readonly isPolledHere: (cache: CacheName) => boolean;
  /** Returns null while this monitor does not know the others yet. */
  readonly contacts: () => readonly Pick<Contact, 'state' | 'outcome'>[] | null;
  /** Called while it waits for other monitors. */
  readonly onWait: () => void;
  /** Called when another monitor tries a newer snapshot, which ends this one's trial. */
  readonly onOvertaken: (id: string) => void;
}

interface Run extends Pick<MonitorResult, 'changesCaches'> {
  readonly id: string;
  readonly changes: PollChanges;
  readonly signal: AbortSignal;
}

/** Makes the trial of a snapshot one decision: each monitor tries its own caches, and any failure counts for all. */
export class SharedTrial {
  readonly #options: SharedTrialOptions;
  /** The name of this monitor's second result, about the caches that no other has tried. */
  readonly #standIn: string;
  /** Keyed by monitor. `heardMs` is the last time at which that monitor still had this result. */
  readonly #results = new Map<string, MonitorResult & { readonly heardMs: number }>();
  /** The caches behind each of this monitor's results. */
  readonly #tried = new Map<string, ReadonlySet<CacheName>>();
  #run: Run | null = null;

  constructor(options: SharedTrialOptions) {
    this.#options = options;
    this.#standIn = `${options.self}, for caches of others`;
  }

  /** The snapshot that is being tried or held back, if any. */
  get id(): string | undefined {
    return this.#run?.signal.aborted === false ? this.#run.id : undefined;
  }

  /** This monitor's own failure, or else any other's. */
  get failure(): TrialFailure | null {
    const failed = [...this.#results.values()].filter(({ failure }) => failure !== null);
    const { monitor = '', failure = null } =
      failed.find((one) => this.#isOwn(one.monitor)) ?? failed[0] ?? {};
    if (failure === null) return null;
    const { lost, reason } = failure;
    return { lost, reason: this.#isOwn(monitor) ? reason : `on monitor ${monitor}, ${reason}` };
  }

  /** As `Trial`. */
  async run(changes: PollChanges, signal: AbortSignal): Promise<TrialResult> {
    const { self, contacts, clock, onOvertaken } = this.#options;
    const run = this.#begin(changes, signal);
    while (contacts() === null && this.#isCurrent(run)) await clock.sleep(WAIT_STEP_MS, signal);
    const own = this.#ownCaches(changes);
    await Promise.all([this.#try(run, self, own), this.#refuteGoneMonitors(run)]);
    const tried = new Set(own);
    const untried = (): CacheName[] => this.#uncovered(changes).filter((cache) => !tried.has(cache));
    await this.#waitForOthers(run, untried);
    // A takeover of the caches that have failed must not clear their failure.
    const failed = this.#results.get(this.#standIn)?.failure ? this.#tried.get(this.#standIn) : undefined;
    if (this.failure === null || this.#results.get(this.#standIn)?.failure)
      await this.#try(run, this.#standIn, [...untried(), ...own.filter((cache) => failed?.has(cache))]);
    const newer = this.#newerTrial(run);
    if (newer !== undefined) onOvertaken(newer);
    if (!this.#isCurrent(run)) return 'pending';
    return this.failure ?? (newer === undefined ? 'passed' : 'pending');
  }

  /** As in `TrafficOpsFeedOptions`. It asks no other monitor. */
  async needsNewSettings(changes: PollChanges, signal: AbortSignal): Promise<boolean> {
    const back = pollChanges(changes.fresh, changes.inForce);
    if (back === null) return false;
    const [withNew, withOld] = await Promise.all(
      [changes, back].map((one) => {
        const own = this.#ownCaches(one);
        return this.#options.trySample(one, own.length > 0 ? own : [...one.caches.keys()], signal);
      }),
    );
    return withNew === 'passed' && typeof withOld === 'object';
  }

  /** @param wanted the snapshot that the monitor which asks is trying */
  state(wanted: string | undefined): TrialState | undefined {
    if (this.#run === null) return undefined;
    const { id } = this.#run;
    const [isOpen, nowMs] = [this.id !== undefined, this.#options.clock.now()];
    const results = [...this.#results.values()]
      .filter(({ failure }) => id === wanted && (isOpen || failure === null))
      .map(({ heardMs, ...one }) => ({
        ...one,
        ageMs: this.#isOwn(one.monitor) ? 0 : Math.round(nowMs - heardMs),
      }));
    return { id, isOpen, results };
  }

  /** Takes the results that another monitor knows. After a restart, they include this monitor's own. */
  receive({ id, results }: TrialState, sentMs: number): void {
    for (const { ageMs, ...result } of id === this.id ? results : []) {
      const known = this.#results.get(result.monitor);
      const heardMs = sentMs - ageMs;
      // Addresses and ports that are in force here already cannot be held back.
      const isMoot = result.failure !== null && result.changesCaches && this.#run?.changesCaches === false;
      if (!isMoot && (known === undefined || (heardMs > known.heardMs && !this.#isOwn(result.monitor))))
        this.#results.set(result.monitor, { ...result, heardMs });
    }
  }

  /** A failure outlasts a new snapshot that leaves its cache as it is, so an outage cannot release the mistake. */
  #begin(changes: PollChanges, signal: AbortSignal): Run {
    const { inForce, fresh } = changes;
    const before = this.id === undefined ? undefined : this.#run?.changes.fresh;
    const isRepeat = before?.monitoring === fresh.monitoring && before.crConfig === fresh.crConfig;
    for (const [monitor, { failure }] of isRepeat ? [] : this.#results)
      if (
        before === undefined ||
        failure === null ||
        changedSettings(failure.cache, before, fresh).length > 0
      )
        this.#results.delete(monitor);
    this.#run = { id: snapshotId(fresh), changes, signal, changesCaches: changesCaches(inForce, fresh) };
    return this.#run;
  }

  async #try(run: Run, monitor: string, caches: readonly CacheName[]): Promise<void> {
    const { self, clock } = this.#options;
    const { changes, changesCaches } = run;
    // Healthy caches that this monitor has taken over since a failure must not outweigh it.
    const failed = this.#results.get(monitor)?.failure ? this.#tried.get(monitor) : undefined;
    let tried = failed === undefined ? caches : caches.filter((cache) => failed.has(cache));
    let result = await this.#sample(run, tried);
    if (result === 'passed' && tried.length < caches.length)
      [tried, result] = [caches, await this.#sample(run, caches)];
    if (!this.#isCurrent(run) || (result === 'silent' && this.#results.has(monitor))) return;
    this.#tried.set(monitor, new Set(tried));
    const covered = monitor === self && result !== 'silent' ? tried : [];
    const cachegroups = new Set(
      covered.flatMap((one) => changes.fresh.monitoring.caches.get(one)?.cachegroup ?? []),
    );
    const failure = typeof result === 'string' ? null : result;
    this.#results.set(monitor, {
      monitor,
      cachegroups: [...cachegroups],
      changesCaches,
      failure,
      heardMs: clock.now(),
    });
  }

  async #sample(run: Run, caches: readonly CacheName[]): Promise<SampleResult> {
    if (caches.length === 0 || !this.#isCurrent(run)) return 'passed';
    return this.#options.trySample(run.changes, caches, run.signal);
  }

  /** Tries the caches that have failed on monitors which are gone, since those cannot withdraw their failures. */
  async #refuteGoneMonitors(run: Run): Promise<void> {
    const { trySample, clock } = this.#options;
    const refuting = [...this.#results.values()].map(async (result) => {
      const { monitor, failure, heardMs } = result;
      if (failure === null || this.#isOwn(monitor) || clock.now() - heardMs < GONE_MS) return;
      const isRefuted = (await trySample(run.changes, [failure.cache], run.signal)) === 'passed';
      if (isRefuted && this.#results.get(monitor) === result)
        this.#results.set(monitor, { ...result, cachegroups: [], failure: null, heardMs: clock.now() });
    });
    await Promise.all(refuting);
  }

  /** A monitor that does not answer is awaited only while caches are untried, as a third may pass its result on. */
  async #waitForOthers(run: Run, untried: () => readonly CacheName[]): Promise<void> {
    const { contacts, clock, onWait } = this.#options;
    const isDone = ({ state, outcome }: Pick<Contact, 'state' | 'outcome'>): boolean =>
      outcome === 'answered' && state !== null
        ? state.id === run.id || this.#results.has(state.monitor)
        : outcome !== null && untried().length === 0;
    const endMs = clock.now() + TRIAL_WAIT_MS;
    while (this.#isCurrent(run) && this.failure === null && this.#newerTrial(run) === undefined) {
      if (clock.now() >= endMs || contacts()?.every(isDone)) return;
      onWait();
      await clock.sleep(WAIT_STEP_MS, run.signal);
    }
  }

  #newerTrial({ id }: Run): string | undefined {
    return this.#options
      .contacts()
      ?.flatMap(({ state, outcome }) =>
        outcome === 'answered' && state?.trial?.isOpen ? state.trial.id : [],
      )
      .find((other) => dateOfId(other) > dateOfId(id));
  }

  #ownCaches({ caches }: PollChanges): CacheName[] {
    const { isPolledHere } = this.#options;
    return [...caches].flatMap(([name, formerName]) =>
      isPolledHere(formerName) || isPolledHere(name) ? name : [],
    );
  }

  #uncovered({ caches, fresh }: PollChanges): CacheName[] {
    const covered = new Set<unknown>([...this.#results.values()].flatMap(({ cachegroups }) => cachegroups));
    return [...caches.keys()].filter((name) => !covered.has(fresh.monitoring.caches.get(name)?.cachegroup));
  }

  #isOwn(monitor: string): boolean {
    return monitor === this.#options.self || monitor === this.#standIn;
  }

  #isCurrent(run: Run): boolean {
    return this.#run === run && !run.signal.aborted;
  }
}
