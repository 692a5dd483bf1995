/** The value of `health.service.status`. */

/** Completes "must be …". */
export const STATUSES_RULE = 'a list of status codes from 200 to 599, such as 200, 204 or 2xx';

/** Returns the codes and classes in a list such as `200, 3xx`, sorted, or undefined if it is invalid. */
export function parseStatuses(text: string): readonly string[] | undefined {
  const items = [...new Set(text.toLowerCase().split(/[\s,]+/))].filter(Boolean).sort();
  return items.length > 0 && items.every((item) => /^[2-5](\d\d|xx)$/.test(item)) ? items : undefined;
}

/** Without a list, 2xx and 3xx pass. */
export const passesStatus = (statuses: readonly string[] | undefined, status: number): boolean =>
  statuses === undefined
    ? status < 400
    : statuses.includes(String(status)) || statuses.includes(`${Math.floor(status / 100)}xx`);
