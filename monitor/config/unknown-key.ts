import type { Log } from '../../common/log.ts';
import { differenceOf, lettersOf } from '../../common/spelling.ts';
import type { LogLocation } from './key-kinds.ts';
import { MONITOR_KEYS } from './monitor-keys.ts';
import { OPS_KEYS } from './ops-settings.ts';
import type { KeyWarnings } from './read-keys.ts';

/** The known keys of each settings file. */
const FILES = {
  'traffic_monitor.cfg': Object.keys(MONITOR_KEYS),
  'traffic_ops.cfg': Object.keys(OPS_KEYS),
};

export type SettingsFile = keyof typeof FILES;

/** Keys from older Traffic Monitors and their design documents, each with what to do instead. */
const OBSOLETE_KEYS: ReadonlyMap<string, string> = new Map([
  ['distributed_polling_enabled', 'use "distributed_polling" with the same value'],
  ['stat_polling_disabled', 'use "stat_polling" with the opposite value; false turns stat polling off'],
  [
    'peer_polling_protocol',
    'delete it, peers are polled over any IP family that their host has; for caches use "cache_polling_protocol"',
  ],
  ['cache_health_polling_interval_ms', parameterFor('heartbeat.polling.interval')],
  ['cache_stat_polling_interval_ms', parameterFor('health.polling.interval')],
  ['peer_polling_interval_ms', parameterFor('peers.polling.interval')],
  ['peer_optimistic', 'delete it, "health_protocol" decides how the verdicts of peers count'],
  ['http_poll_no_sleep', 'delete it, it has no effect'],
  ['health_to_stat_ratio', 'delete it, it has no effect'],
  ['max_health_history', parameterFor('history.count')],
  ['max_stat_history', parameterFor('history.count')],
]);

function parameterFor(name: string): string {
  return `delete it, the parameter ${name} in Traffic Ops sets this`;
}

/** JSON has no comments, so users write them as keys. */
const COMMENT = /^(?:[^a-z]|$)|comment/i;

type Logs = Readonly<Record<string, LogLocation>>;

interface CheckedKeys {
  readonly monitor: KeyWarnings & { readonly logs?: Logs };
  readonly ops: KeyWarnings;
}

/** Warns about unknown keys and doubtful values. Go accepts both, so a typo would silently do something else. */
export function logUnknownKeys({ monitor, ops }: CheckedKeys, log: Log) {
  logBareLocations(monitor.logs ?? {}, log);
  const files: [SettingsFile, KeyWarnings][] = [
    ['traffic_monitor.cfg', monitor],
    ['traffic_ops.cfg', ops],
  ];
  for (const [file, { unknownKeys, garbledKeys }] of files) {
    for (const key of garbledKeys)
      log.warning(`"${key}" in ${file} is not valid UTF-8, so its value is wrong: save the file as UTF-8`);
    for (const key of unknownKeys) {
      const advice = adviceFor(key, file);
      const message = `the key "${key}" of ${file} is unknown and ignored`;
      if (advice !== null) log.warning(`${message}: ${advice}`);
      else if (COMMENT.test(key)) log.info(message);
      else log.warning(message);
    }
  }
}

/** Warns about a log location such as `syslog` or `off`, which is the name of a file. */
function logBareLocations(logs: Logs, log: Log): void {
  for (const [name, location] of Object.entries(logs))
    if (location.to === 'file' && !/[/.]/.test(location.path))
      log.warning(
        `"log_location_${name}" of traffic_monitor.cfg is ${JSON.stringify(location.path)}, so the log goes to a file of that name in the working folder: write "stdout", "stderr", "null" (off) or a path with a slash`,
      );
}

/** Suggests a replacement for an unknown key, or returns null. */
export function adviceFor(key: string, file: SettingsFile): string | null {
  const obsolete = OBSOLETE_KEYS.get(key.toLowerCase());
  if (obsolete !== undefined) return obsolete;
  const meant = sameLetters(key, file);
  if (meant !== undefined) return `did you mean "${meant}"?`;
  const other = file === 'traffic_ops.cfg' ? 'traffic_monitor.cfg' : 'traffic_ops.cfg';
  const inOtherFile = sameLetters(key, other);
  if (inOtherFile !== undefined) return `"${inOtherFile}" belongs in ${other}`;
  const likely = nearestKeys(key, file).map((known) => `"${known}"`);
  return likely.length === 0 ? null : `did you mean ${likely.join(' or ')}?`;
}

/** Returns true if a valid settings file has keys of `traffic_ops.cfg` and none of `traffic_monitor.cfg`. */
export function isOpsFile(text: string): boolean {
  const keys = Object.keys(JSON.parse(text) as object).map((key) => key.toLowerCase());
  const has = (file: SettingsFile): boolean =>
    FILES[file].some((known) => keys.includes(known.toLowerCase()));
  return has('traffic_ops.cfg') && !has('traffic_monitor.cfg');
}

/** One file uses snake_case and the other camelCase, which is easy to mix up. */
const sameLetters = (key: string, file: SettingsFile): string | undefined =>
  FILES[file].find((known) => lettersOf(known) === lettersOf(key));

/** Returns the closest keys, if they are close enough for a typo. */
export function nearestKeys(key: string, file: SettingsFile): readonly string[] {
  const near = FILES[file]
    .map((known) => ({ known, difference: differenceOf(lettersOf(known), lettersOf(key)) }))
    // Two wrong letters out of three, as in "uid" for "url", make a different word.
    .filter(({ known, difference }) => difference <= Math.min(2, known.length / 3));
  const min = Math.min(...near.map(({ difference }) => difference));
  return near.filter(({ difference }) => difference === min).map(({ known }) => known);
}
