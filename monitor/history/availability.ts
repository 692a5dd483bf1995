/** The availability of a cache in a period. Time in which it was out of service, or not watched, is left out. */
export interface Availability {
  /** The share of `watchedMs` in which it was available, from 0 to 1. Null if that time is 0. */
  readonly share: number | null;
  readonly outages: number;
  readonly downMs: number;
  readonly watchedMs: number;
}
