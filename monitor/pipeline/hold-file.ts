import { readFile } from 'node:fs/promises';
import { replaceFile } from '../../common/files.ts';
import { type CacheName, cacheName } from '../../common/ids.ts';
import { Fields } from '../../common/json/fields.ts';
import { codeOf, type Log, messageOf } from '../../common/log.ts';
import type { CacheState } from '../health/cache-state.ts';
import { errorsText, type Hold } from '../health/hold.ts';
import { sharesIn } from '../health/parse-status-text.ts';

export type Holds = ReadonlyMap<CacheName, Hold>;

const documentOf = (holds: readonly object[]): string => JSON.stringify({ version: 1, holds });

/** Keeps the holds beside the backup of the monitoring config, for a monitor that restarts without peers. */
export class HoldFile {
  readonly #backupFile: () => string;
  readonly #log: Pick<Log, 'warning'>;
  /** A monitor without holds creates no file. */
  #saved = documentOf([]);
  #saving: Promise<void> | null = null;
  #hasWarned = false;

  constructor(backupFile: () => string, log: Pick<Log, 'warning'>) {
    this.#backupFile = backupFile;
    this.#log = log;
  }

  /** Returns no holds if the file is missing or unreadable. */
  async read(): Promise<Holds> {
    const file = this.#path;
    if (file === null) return new Map();
    try {
      this.#saved = await readFile(file, 'utf8');
      const document = new Fields(JSON.parse(this.#saved.trim()), '');
      if (document.integer('version') !== 1) throw new Error('its version is not 1');
      return new Map(
        document.list('holds').map((one, index) => readHold(new Fields(one, `holds[${index}]`))),
      );
    } catch (error) {
      if (!/^(ENOENT|ENOTDIR)$/.test(codeOf(error)))
        this.#log.warning(
          `cannot read the holds in ${file}: ${messageOf(error)}; only those of other monitors continue`,
        );
      return new Map();
    }
  }

  /** Writes the file if the holds have changed. If it is being written already, returns that promise. */
  save(caches: readonly CacheState[]): Promise<void> {
    this.#saving ??= this.#write(caches).finally(() => {
      this.#saving = null;
    });
    return this.#saving;
  }

  async #write(caches: readonly CacheState[]): Promise<void> {
    const file = this.#path;
    const text = documentOf(
      caches.flatMap(({ monitored, hold }) =>
        hold === null
          ? []
          : { cache: monitored.name, ...hold, errors: hold.errors && errorsText(hold.errors) },
      ),
    );
    if (file === null || text === this.#saved) return;
    this.#saved = text;
    try {
      await replaceFile(file, Buffer.from(text));
      this.#hasWarned = false;
    } catch (error) {
      if (!this.#hasWarned)
        this.#log.warning(
          `cannot write the holds to ${file}: ${messageOf(error)}; they stay in force, but after a restart only other monitors can pass them on; make the folder writable`,
        );
      this.#hasWarned = true;
    }
  }

  get #path(): string | null {
    const backup = this.#backupFile();
    return backup === '' || backup === '/dev/null' ? null : `${backup}.holds`;
  }
}

const readHold = (fields: Fields): [CacheName, Hold] => [
  cacheName(fields.string('cache')),
  {
    errors: fields.string('errors') === '' ? null : sharesIn(fields.string('errors')),
    count: Math.max(1, fields.integer('count')),
    firstMs: fields.number('firstMs'),
    untilMs: fields.number('untilMs'),
  },
];
