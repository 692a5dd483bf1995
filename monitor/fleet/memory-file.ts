import { type CachegroupName, cachegroupName, cacheName } from '../../common/ids.ts';
import type { Fields } from '../../common/json/fields.ts';
import type { Log } from '../../common/log.ts';
import { SideFile } from '../pipeline/side-file.ts';
import type { MonitorParts } from './context.ts';
import { FAMILIES } from './verdicts/families.ts';
import type { KnownCachegroup, KnownCachegroups } from './verdicts/messages.ts';

/** The file is written at most this often. */
export const SAVE_MS = 5000;

/** Paths and distances are looked at in each of the first saves, and later at this interval or with a new verdict. */
const SAVES = { first: 12, calm: 120 };

type Parts = Pick<MonitorParts, 'combined' | 'mode' | 'gate'>;

/** Keeps the last states beside the backup of the monitoring config, for a monitor that restarts while it is cut off. */
export class MemoryFile {
  readonly #file: SideFile;
  readonly #parts: Parts;
  /** Null once the state machine has it. */
  #stored: KnownCachegroups | null = new Map();
  #saving: Promise<void> | null = null;
  #revision = -1;
  #saves = 0;

  constructor(parts: Parts, backupFile: () => string, log: Pick<Log, 'warning'>) {
    const effect = 'a monitor that starts while it is cut off answers routers with 503';
    this.#file = new SideFile({ name: 'states', backupFile, log, unread: effect, unwritten: effect });
    this.#parts = parts;
  }

  /** Call it before the first snapshot. */
  async read(): Promise<void> {
    this.#stored = new Map(await this.#file.read(readCachegroup));
  }

  /** Call it after each plan. */
  restore(): void {
    if (this.#stored !== null)
      this.#parts.mode.verdicts.run({ kind: 'remembered', cachegroups: this.#stored });
    this.#stored = null;
  }

  /** Writes the file if routers get verdicts and these have changed. If it is being written already, returns that promise. */
  save(): Promise<void> {
    const { combined, mode, gate } = this.#parts;
    const isDue =
      combined.revision !== this.#revision || this.#saves < SAVES.first || this.#saves % SAVES.calm === 0;
    if (this.#saving !== null || (gate.notReadyReason() ?? mode.refusal) !== null)
      return this.#saving ?? Promise.resolve();
    this.#saves++;
    if (!isDue) return Promise.resolve();
    this.#revision = combined.revision;
    const known = mode.verdicts.known.memory.collect(
      combined.sorted.map(({ monitored, decided }) => [monitored.name, monitored.server.cachegroup, decided]),
    );
    this.#saving = this.#file.write(Array.from(known, savedCachegroup)).finally(() => {
      this.#saving = null;
    });
    return this.#saving;
  }

  async stop(): Promise<void> {
    await this.#saving;
    await this.save();
  }
}

const savedCachegroup = ([cachegroup, { reached, roundTripMs, available }]: [
  CachegroupName,
  KnownCachegroup,
]): object => ({
  ...{ cachegroup, reached, roundTripMs },
  ipv4: [...available.ipv4],
  ipv6: [...available.ipv6],
});

function readCachegroup(fields: Fields): [CachegroupName, KnownCachegroup] {
  const namesIn = (key: string) => new Set(fields.strings(key).map(cacheName));
  return [
    cachegroupName(fields.string('cachegroup')),
    {
      reached: FAMILIES.filter((family) => fields.strings('reached').includes(family)),
      roundTripMs: fields.raw('roundTripMs') == null ? null : fields.number('roundTripMs'),
      available: { ipv4: namesIn('ipv4'), ipv6: namesIn('ipv6') },
    },
  ];
}
