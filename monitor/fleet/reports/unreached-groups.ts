import { groupName } from '../../../common/ids.ts';
import type { Verdicts } from '../verdicts/knowledge.ts';
import type { ObserverNews } from '../verdicts/messages.ts';
import { NEVER, type Observer } from '../verdicts/roster-rows.ts';
import { shownPathsMs } from '../verdicts/timing.ts';
import type { MonitorRow, Report } from './report-format.ts';

/** Keeps which groups each monitor cannot reach, and passes that on in reports. Only the web UI shows it. */
export class UnreachedGroups {
  readonly #known: Verdicts['known'];
  readonly #own: () => readonly string[] | null;
  readonly #others = new WeakMap<
    Observer,
    { readonly groups: readonly string[]; readonly heardMs: number }
  >();

  /** @param own returns the groups that do not respond to this monitor, or null until it has asked them */
  constructor(known: Verdicts['known'], own: () => readonly string[] | null) {
    this.#known = known;
    this.#own = own;
  }

  /** Returns null if that is unknown: an older monitor neither reports it nor passes it on. */
  of(monitor: Observer): readonly string[] | null {
    if (monitor === this.#known.self) return this.#own();
    const { groups = null, heardMs = NEVER } = this.#others.get(monitor) ?? {};
    return monitor.heardMs - heardMs < shownPathsMs(this.#known.config) ? groups : null;
  }

  write(rows: readonly MonitorRow[]): NonNullable<Report['unreached']> {
    return rows.map(([group, name, isOlder]) => {
      const monitor = this.#known.roster.find({ group: groupName(group), name, sharesPaths: !isOlder });
      return monitor === undefined ? null : this.of(monitor);
    });
  }

  read(news: readonly ObserverNews[], unreached: Report['unreached']): void {
    for (const [index, { monitor: id, heardMs }] of news.entries()) {
      const monitor = this.#known.roster.find(id);
      const groups = unreached?.[index] ?? null;
      if (monitor !== undefined && groups !== null && heardMs > (this.#others.get(monitor)?.heardMs ?? NEVER))
        this.#others.set(monitor, { groups, heardMs });
    }
  }
}
