import type { KubeApi } from '../../common/kube/api.ts';
import { isAlreadyExists, nullIfNotFound } from '../../common/kube/api-error.ts';
import { microTime, type ObjectMeta, type ResourceKind } from '../../common/kube/objects.ts';
import { type Log, LogThrottle, messageOf } from '../../common/log.ts';
import { type Clock, systemClock } from '../../common/time.ts';

export const EVENTS: ResourceKind<KubeEvent> = {
  apiVersion: 'events.k8s.io/v1',
  kind: 'Event',
  plural: 'events',
  scope: 'namespaced',
};

export interface EventRecorderOptions {
  readonly api: KubeApi;
  readonly reporter: Reporter;
  readonly log: Log;
  readonly clock?: Clock;
}

/** An event, and how often it has happened. */
interface Series {
  event: KubeEvent;
  count: number;
  lastMs: number;
  /** The count stored in the API server, or 0 if the event is not stored yet. */
  writtenCount: number;
  /** True while it is queued for writing. */
  isWaiting: boolean;
}

/** Repeats are written at this interval. An event that has not repeated for `FORGET_MS` counts as new. */
const FLUSH_MS = 60_000;
const FORGET_MS = 10 * 60_000;
/** Maximum number of different events, so that a fault cannot fill memory and etcd with new ones. */
const MAX_SERIES = 1000;
/** Time that `stop` waits for the last writes. */
const LAST_WRITES_MS = 3000;

/**
 * Records Kubernetes events, for `kubectl describe` and `kubectl events`. Recording never blocks or throws. A
 * failed write is logged and retried within a minute.
 */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #clock: Clock;
  readonly #series = new Map<string, Series>();
  readonly #logThrottle = new LogThrottle();
  readonly #stop = new AbortController();
  readonly #giveUp = new AbortController();
  #number = 0;
  #writing: Promise<void> = Promise.resolve();
  #flushing: Promise<void> | null = null;

  constructor(options: EventRecorderOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
  }

  record(subject: EventSubject, facts: EventFacts): void {
    const { reporter, log } = this.#options;
    const key = eventKey(subject, facts);
    const nowMs = this.#clock.now();
    const known = this.#series.get(key);
    if (known !== undefined) {
      known.count += 1;
      known.lastMs = nowMs;
      return;
    }
    if (this.#series.size >= MAX_SERIES) {
      if (this.#logThrottle.admit('too many', '', nowMs))
        log.warning(
          `more than ${MAX_SERIES} different events in ${FORGET_MS / 60_000} minutes: new ones are dropped`,
        );
      return;
    }
    this.#number = (this.#number + 1) % 0x10000;
    const event = firstEvent(subject, facts, reporter, nowMs, this.#number);
    const series = { event, count: 1, lastMs: nowMs, writtenCount: 0, isWaiting: false };
    this.#series.set(key, series);
    this.#write(series);
    this.#flushing ??= this.#flushPeriodically();
  }

  /** Writes everything that is not written yet, for three seconds at most. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#flushing;
    this.#flush();
    const ended = new AbortController();
    void this.#clock.sleep(LAST_WRITES_MS, ended.signal).then(() => this.#giveUp.abort());
    await this.#writing;
    ended.abort();
    const lost = [...this.#series.values()].filter(({ count, writtenCount }) => writtenCount < count).length;
    if (lost > 0) this.#options.log.warning(`events not written before the operator stopped: ${lost}`);
  }

  async #flushPeriodically(): Promise<void> {
    while (!this.#stop.signal.aborted) {
      await this.#clock.sleep(FLUSH_MS, this.#stop.signal);
      if (!this.#stop.signal.aborted) this.#flush();
    }
  }

  #flush(): void {
    const nowMs = this.#clock.now();
    for (const [key, series] of this.#series) {
      if (series.writtenCount < series.count) this.#write(series);
      else if (nowMs - series.lastMs >= FORGET_MS) this.#series.delete(key);
    }
  }

  /** Writes one event after the other, to keep the load on the API server low. */
  #write(series: Series): void {
    // Otherwise the queue would grow while a write takes longer than a minute.
    if (series.isWaiting) return;
    series.isWaiting = true;
    this.#writing = this.#writing.then(async () => {
      series.isWaiting = false;
      const { log } = this.#options;
      const { count } = series;
      if (series.writtenCount === count) return;
      try {
        await this.#send(series);
        series.writtenCount = count;
        this.#logThrottle.reset('events');
      } catch (error) {
        if (this.#giveUp.signal.aborted) return;
        const message = messageOf(error);
        if (this.#logThrottle.admit('events', message, this.#clock.now()))
          log.warning(`event ${series.event.reason} not written: ${message}; retrying in a minute`);
      }
    });
  }

  async #send(series: Series): Promise<void> {
    const { api } = this.#options;
    const { event, count, lastMs } = series;
    const { signal } = this.#giveUp;
    const repeats = count > 1 ? { series: { count, lastObservedTime: microTime(lastMs) } } : {};
    if (series.writtenCount > 0) {
      // The API server deletes events after an hour.
      if (await api.mergePatch(EVENTS, event.metadata, repeats, { signal }).catch(nullIfNotFound)) return;
    }
    try {
      await api.create(EVENTS, { ...event, ...repeats }, { signal });
    } catch (error) {
      // An earlier try has created it, but the answer was lost.
      if (!isAlreadyExists(error)) throw error;
      await api.mergePatch(EVENTS, event.metadata, repeats, { signal });
    }
  }
}

/** The object that an event is about. */
export interface EventSubject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
}

export interface EventFacts {
  readonly type: 'Normal' | 'Warning';
  /** One word in CamelCase: the reason of the condition that changed. */
  readonly reason: string;
  /** One word in CamelCase: what was done, or what failed. */
  readonly action: string;
  /** Human-readable. The API server accepts at most 1024 bytes. */
  readonly note: string;
}

/** An event of `events.k8s.io/v1`. */
interface KubeEvent {
  readonly metadata: ObjectMeta & { readonly name: string; readonly namespace: string };
  readonly eventTime: string;
  readonly type: string;
  readonly reason: string;
  readonly action: string;
  readonly note: string;
  readonly regarding: EventSubject;
  readonly reportingController: string;
  readonly reportingInstance: string;
  readonly series?: EventSeries;
}

/** Set when the event repeats. */
interface EventSeries {
  readonly count: number;
  readonly lastObservedTime: string;
}

interface Reporter {
  /** Format: `domain/name`. */
  readonly controller: string;
  /** Name of the process's pod. */
  readonly instance: string;
}

const MAX_NOTE_BYTES = 1024;

/** Events with the same key are repeats of one event. */
const eventKey = (subject: EventSubject, { type, reason, action, note }: EventFacts): string =>
  JSON.stringify([subject.uid, subject.kind, subject.namespace, subject.name, type, reason, action, note]);

/**
 * Builds the first occurrence of an event.
 *
 * @param timeMs since the epoch
 * @param number distinguishes events of the same object at the same time
 */
function firstEvent(
  subject: EventSubject,
  facts: EventFacts,
  reporter: Reporter,
  timeMs: number,
  number: number,
): KubeEvent {
  const { name, namespace } = subject;
  const suffix = `${timeMs.toString(16)}${number.toString(16).padStart(4, '0')}`;
  return {
    // The whole name has to be a DNS name of at most 253 characters.
    metadata: { name: `${name.slice(0, 200)}.${suffix}`, namespace },
    eventTime: microTime(timeMs),
    ...facts,
    note: shortened(facts.note),
    regarding: subject,
    reportingController: reporter.controller,
    reportingInstance: reporter.instance.slice(0, 128),
  };
}

/** Cuts a long note between two characters, and adds an ellipsis. */
function shortened(note: string): string {
  if (Buffer.byteLength(note) <= MAX_NOTE_BYTES) return note;
  const cut = Buffer.from(note)
    .subarray(0, MAX_NOTE_BYTES - 3)
    .toString('utf8');
  return `${cut.replace(/\uFFFD+$/, '')}…`;
}
