import type { CacheName, CdnName } from '../ids.ts';
import type { Log } from '../log.ts';
import { LogThrottle } from '../log-throttle.ts';
import { isInterval, LONGEST_GIVEN_MS, SHORTEST_GIVEN_MS } from './backoff.ts';
import type { Snapshot } from './monitoring.ts';

/** The log messages of the feed. Each failure is logged when it changes, otherwise at most once a minute. */
export class FeedReport {
  readonly #log: Log;
  readonly #now: () => number;
  readonly #notices = new LogThrottle();

  constructor(log: Log, now: () => number) {
    this.#log = log;
    this.#now = now;
  }

  /** @param inForce what is kept @param delayMs until the next attempt */
  trafficOpsFailed(problem: string, inForce: Snapshot | undefined, delayMs: number): void {
    const text = `Traffic Ops: ${problem}; ${whatIsKept(inForce)}`;
    if (!this.#due('traffic-ops', text)) return;
    const level = inForce === undefined ? 'error' : 'warning';
    this.#log[level](`${text}; next try in ${(delayMs / 1000).toFixed(1)} s`);
  }

  /** The login failed, but the session of the previous credentials still works. @param isRefused by Traffic Ops */
  newLoginFailed(problem: string, isRefused: boolean, delayMs: number): void {
    if (!this.#due('login', problem)) return;
    const remedy = isRefused ? 'check username and password; ' : '';
    this.#log.error(
      `cannot log in to Traffic Ops with the current credentials: ${problem}; the old session stays in use until it expires; ${remedy}next try in ${(delayMs / 1000).toFixed(1)} s`,
    );
  }

  /** The login succeeded after `newLoginFailed`. */
  newLoginWorks(): void {
    this.#log.info('logged in to Traffic Ops with the current credentials');
  }

  trafficOpsWorks(): void {
    if (this.#notices.reset('traffic-ops')) this.#log.info('Traffic Ops works again');
  }

  accepted(snapshot: Snapshot): void {
    const { cdn, source, crConfig, monitoring } = snapshot;
    const counts = `${monitoring.caches.size} caches, ${monitoring.monitors.size} monitors`;
    this.#log.info(`new snapshot of CDN ${cdn} from ${source}, date ${crConfig.stats.date}: ${counts}`);
    const claimed = crConfig.stats.CDN_name;
    if (claimed !== cdn) {
      this.warnOnce(
        'cdn-name',
        `the snapshot of CDN ${cdn} says that it is of CDN ${claimed}`,
        'it is used anyway',
      );
    }
    const interval = monitoring.parameters.get('tm.polling.interval');
    if (interval !== undefined && !isInterval(interval)) {
      const problem = `tm.polling.interval is ${JSON.stringify(interval)}, not a number of ms from ${SHORTEST_GIVEN_MS} to ${LONGEST_GIVEN_MS}`;
      this.warnOnce('interval', problem, 'it is ignored until you correct it in Traffic Ops');
    }
  }

  /** A snapshot is held back, but statuses in it are not. */
  statusesChanged(cdn: CdnName, statuses: ReadonlyMap<CacheName, string>): void {
    const some = [...statuses].slice(0, 10).map(([name, status]) => `${name} is ${status}`);
    const more = statuses.size > some.length ? ', …' : '';
    this.#log.info(
      `${statuses.size} caches of CDN ${cdn} have another status: ${some.join(', ')}${more}; the rest of the new snapshot is held back`,
    );
  }

  notApplied(snapshot: Snapshot, problem: string): void {
    this.#log.error(`the snapshot of CDN ${snapshot.cdn} could not be applied completely: ${problem}`);
  }

  backupNotWritten(problem: string): void {
    if (!this.#due('backup-write', problem)) return;
    const meaning = 'the snapshot is in force, but a start without Traffic Ops may fail';
    this.#log.error(`${problem}; ${meaning}; trying again with the next poll`);
  }

  backupWritten(): void {
    this.#notices.reset('backup-write');
  }

  backupNotUsed(problem: string): void {
    if (this.#due('backup-read', problem)) this.#log.error(`cannot start from the backup files: ${problem}`);
  }

  warnOnce(topic: string, problem: string, consequence: string): void {
    if (this.#due(topic, problem)) this.#log.warning(`${problem}; ${consequence}`);
  }

  #due(topic: string, cause: string): boolean {
    return this.#notices.shouldLog(topic, cause, this.#now());
  }
}

function whatIsKept(inForce: Snapshot | undefined): string {
  if (inForce === undefined) return 'there is no snapshot to work with';
  const from = inForce.source === 'backup' ? 'the backup files' : 'Traffic Ops';
  return `the snapshot of CDN ${inForce.cdn} from ${from} stays in force`;
}
