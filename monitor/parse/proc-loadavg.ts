import { floatFromText, int64FromText, uint64FromText } from './numbers.ts';
import type { Sample } from './sample.ts';
import { splitFields } from './text-fields.ts';
import { quotable, Unreadable } from './unreadable.ts';

const LOADAVG_FIELDS = 6;

/** Matches the line as Linux writes it, which needs no further checks. */
const USUAL_LOADAVG = /^(\d{1,9}\.\d\d) (\d{1,9}\.\d\d) (\d{1,9}\.\d\d) \d{1,9}\/\d{1,9} \d{1,9}$/;

/**
 * Reads the three averages of a /proc/loadavg line: `0.30 0.12 0.21 8/863 1421`. The other fields are only
 * checked.
 */
export function readLoadavgLine(line: string): Sample['loadAverages'] {
  const usual = USUAL_LOADAVG.exec(line);
  if (usual !== null) return [Number(usual[1]), Number(usual[2]), Number(usual[3])];
  const fields = splitFields(line, isSpaceTabOrSlash);
  if (fields.length !== LOADAVG_FIELDS) {
    throw new Unreadable(`Expected ${LOADAVG_FIELDS} fields in a loadavg line, got ${fields.length}`);
  }
  const averages = [
    loadavgField(floatFromText, 'one-minute loadavg', fields[0]),
    loadavgField(floatFromText, 'five-minute loadavg', fields[1]),
    loadavgField(floatFromText, 'fifteen-minute loadavg', fields[2]),
  ] as const;
  loadavgField(uint64FromText, 'currently executing processes', fields[3]);
  loadavgField(uint64FromText, 'total processes', fields[4]);
  loadavgField(int64FromText, 'latest process ID', fields[5]);
  return averages;
}

function loadavgField<T>(read: (text: string) => T | undefined, what: string, field = ''): T {
  const value = read(field);
  if (value === undefined) {
    throw new Unreadable(`Error parsing ${what}: '${quotable(field)}' is not a valid number`);
  }
  return value;
}

const isSpaceTabOrSlash = (code: number): boolean => code === 0x20 || code === 0x09 || code === 0x2f;
