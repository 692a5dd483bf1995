/** A value stays in force for this many payloads in a row that lack it. */
export const REMEMBERED_POLLS = 5;

/** Bridges short gaps in the values that thresholds check, so that a gap brings no overloaded cache back. */
export class LastValues {
  readonly #known = new Map<string, { readonly value: number; missed: number }>();

  /** Call it once per payload. Returns the value, or else the last one while that is in force. */
  bridge(name: string, value: number | null): number | null {
    if (value !== null) this.#known.set(name, { value, missed: 0 });
    const last = this.#known.get(name);
    return value ?? (last !== undefined && ++last.missed <= REMEMBERED_POLLS ? last.value : null);
  }
}
