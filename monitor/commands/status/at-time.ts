/** Reads the time of `--at`. */

/** Returns the moment, given the monitor's clock. Both are in ms since the epoch. */
export type AtTime = (nowMs: number) => number;

export const AT_EXAMPLES = '03:00, "yesterday 23:30", "2026-05-07 03:00+02:00" or "90m ago"';

const DAY_MS = 86_400_000;
const UNITS_MS: Readonly<Record<string, number>> = { d: DAY_MS, h: 3_600_000, m: 60_000, s: 1000 };

const AMOUNT = /(\d+(?:\.\d+)?) ?(d(?:ays?)?|h(?:ours?|rs?)?|m(?:in(?:ute)?s?)?|s(?:ec(?:ond)?s?)?) ?/g;
const CLOCK =
  /^(?:(?<day>today|yesterday|\d{4}-\d\d-\d\d)[ t])?(?<hour>\d\d?)(?::(?<minute>[0-5]\d)(?::(?<second>[0-5]\d(?:\.\d+)?))?)? ?(?<half>[ap]m)? ?(?:z|utc|gmt)?(?:(?<sign>[+-])(?<zoneHours>0?\d|1[0-4])(?::?(?<zoneMinutes>[0-5]\d))?)?$/;

/** Returns null if the text is no time. A time of day is in UTC unless it has an offset. */
export function parseAtTime(given: string): AtTime | null {
  const text = given.trim().toLowerCase().replace(/\s+/g, ' ');
  return sinceEpoch(text) ?? ago(text) ?? onClock(text);
}

function sinceEpoch(text: string): AtTime | null {
  const [, seconds, ms = '0'] = /^@?(\d{10})(?:\.?(\d{3}))?$/.exec(text) ?? [];
  return seconds === undefined ? null : () => 1000 * Number(seconds) + Number(ms);
}

function ago(text: string): AtTime | null {
  const amounts = [...text.matchAll(AMOUNT)];
  if (amounts.length === 0 || !/^(-|now-|ago)?$/.test(text.replace(AMOUNT, ''))) return null;
  const ms = amounts.reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (UNITS_MS[unit.charAt(0)] ?? 0),
    0,
  );
  return (nowMs) => Math.max(0, Math.round(nowMs - ms));
}

/** Without a day, it is the last time that the clock showed this. */
function onClock(text: string): AtTime | null {
  const {
    day,
    hour,
    minute,
    second = 0,
    half,
    sign,
    zoneHours = 0,
    zoneMinutes = 0,
  } = CLOCK.exec(text)?.groups ?? {};
  // A bare number could be an hour or a duration.
  if ((minute ?? half) === undefined || Number(hour) > (half ? 12 : 23)) return null;
  const hours = half ? (Number(hour) % 12) + (half === 'pm' ? 12 : 0) : Number(hour);
  const timeOfDayMs = Math.round(1000 * (3600 * hours + 60 * Number(minute ?? 0) + Number(second)));
  const offsetMs = (sign === '-' ? -60_000 : 60_000) * (60 * Number(zoneHours) + Number(zoneMinutes));
  if (day !== undefined && /^\d/.test(day)) {
    const dayMs = Date.parse(day);
    const isReal = dayMs > 0 && new Date(dayMs).toISOString().startsWith(day);
    return isReal ? () => dayMs + timeOfDayMs - offsetMs : null;
  }
  return (nowMs) => {
    const todayMs = Math.floor((nowMs + offsetMs) / DAY_MS) * DAY_MS + timeOfDayMs - offsetMs;
    return day === 'yesterday' || (day === undefined && todayMs > nowMs) ? todayMs - DAY_MS : todayMs;
  };
}
