import { type CacheName, cacheName } from '../../common/ids.ts';
import type { Fields } from '../../common/json/fields.ts';
import type { Log } from '../../common/log.ts';
import type { CacheState } from '../health/cache-state.ts';
import { type ErrorShares, errorsText, type Hold } from '../health/hold.ts';
import { SideFile } from './side-file.ts';

export type Holds = ReadonlyMap<CacheName, Hold>;

/** Keeps the holds beside the backup of the monitoring config, for a monitor that restarts without peers. */
export class HoldFile {
  readonly #file: SideFile;
  #saving: Promise<void> | null = null;

  constructor(backupFile: () => string, log: Pick<Log, 'warning'>) {
    this.#file = new SideFile({
      name: 'holds',
      backupFile,
      log,
      unread: 'only those of other monitors continue',
      unwritten: 'they stay in force, but after a restart only other monitors can pass them on',
    });
  }

  /** Returns no holds if the file is missing or unreadable. */
  async read(): Promise<Holds> {
    return new Map(await this.#file.read(readHold));
  }

  /** Writes the file if the holds have changed. If it is being written already, returns that promise. */
  save(caches: readonly CacheState[]): Promise<void> {
    this.#saving ??= this.#file.write(caches.flatMap(savedHold)).finally(() => {
      this.#saving = null;
    });
    return this.#saving;
  }
}

const savedHold = ({ monitored, hold }: CacheState) =>
  hold === null ? [] : { cache: monitored.name, ...hold, errors: hold.errors && errorsText(hold.errors) };

const readHold = (fields: Fields): [CacheName, Hold] => [
  cacheName(fields.string('cache')),
  {
    errors: fields.string('errors') === '' ? null : sharesIn(fields.string('errors')),
    count: Math.max(1, fields.integer('count')),
    firstMs: fields.number('firstMs'),
    untilMs: fields.number('untilMs'),
  },
];

const SHARES = /\((\d+(?:\.\d+)?) % > (\d+(?:\.\d+)?) %, cachegroup (\d+(?:\.\d+)?) %\)/;

/** The file stores the shares as `errorsText` writes them. */
function sharesIn(errors: string): ErrorShares {
  const [, share = 100, limit = 0, typical = 0] = SHARES.exec(errors) ?? [];
  return { share: Number(share) / 100, typicalShare: Number(typical) / 100, limitPercent: Number(limit) };
}
