import type { Log } from '../../../common/log.ts';
import { quotable } from '../../parse/unreadable.ts';

/** Knows the addresses at which a monitor of another CDN answers. Its caches may have the same names. */
export class OtherCdns {
  /** This monitor's CDN. */
  own = '';
  readonly #log: Pick<Log, 'warning'> | undefined;
  /** Keyed by origin. */
  readonly #problems = new Map<string, string>();

  constructor(log?: Pick<Log, 'warning'>) {
    this.#log = log;
  }

  /** Notes the CDN that a monitor has named. */
  note(monitor: string, url: string, cdn: string): void {
    const { origin } = new URL(url);
    const problem = `it monitors CDN "${quotable(cdn)}", not "${this.own}"`;
    if (cdn === this.own || cdn === '' || this.own === '') this.#problems.delete(origin);
    else if (this.#problems.get(origin) !== problem) {
      this.#problems.set(origin, problem);
      this.#log?.warning(
        `monitor ${monitor} at ${origin} is no peer: ${problem}; its verdicts are ignored; correct its address in Traffic Ops or the CDN file`,
      );
    }
  }

  /** Returns why the verdicts from a URL must not count, or null if they may. */
  problemAt(url: string): string | null {
    return (this.#problems.size > 0 && this.#problems.get(new URL(url).origin)) || null;
  }
}
