/** The value of `health.service.status`. */

/** Completes "must be …". */
export const STATUSES_RULE = 'a list of status codes from 200 to 599, such as 200, 204, 2xx or 200-399';

const ITEM = /^[2-5](xx|\d\d(-[2-5]\d\d)?)$/;

/** Returns the items of a list such as `200, 3xx, 401-403`, sorted, or undefined if it is invalid. */
export function parseStatuses(text: string): readonly string[] | undefined {
  const typed = text
    .toLowerCase()
    .replace(/ ?- ?/g, '-')
    .split(/[\s,]+/);
  const items = [...new Set(typed)].filter(Boolean).sort();
  const isValid = (item: string): boolean => ITEM.test(item) && item.slice(0, 3) <= item.slice(-3);
  return items.length > 0 && items.every(isValid) ? items : undefined;
}

/** Without a list, 2xx and 3xx pass. */
export function passesStatus(statuses: readonly string[] | undefined, status: number): boolean {
  if (statuses === undefined) return status < 400;
  // A single code is both the start and the end of its range.
  return statuses.some((item) =>
    item.endsWith('xx')
      ? Number(item[0]) === Math.floor(status / 100)
      : Number(item.slice(0, 3)) <= status && status <= Number(item.slice(-3)),
  );
}
