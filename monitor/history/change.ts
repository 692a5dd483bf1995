/**
 * What happened. `already-down`: it was down when this monitor first saw it. `out`: Traffic Ops took the cache
 * out of service. `path-lost`: only another group reaches the cache. `disputed`, `agreed`: monitors began or
 * ceased to disagree.
 */
export type ChangeKind = 'down' | 'already-down' | 'up' | 'out' | 'path-lost' | 'disputed' | 'agreed';

export type SubjectKind = 'cache' | 'service' | 'peer' | 'group';

/** A change of the state that routers get, or of the contact with other monitors. */
export interface NewChange {
  /** ms since the epoch. */
  readonly timeMs: number;
  readonly subject: SubjectKind;
  readonly name: string;
  /** null: the subject is no cache. */
  readonly cachegroup: string | null;
  readonly kind: ChangeKind;
  readonly reason: string;
}

export interface Change extends NewChange {
  /** Changes of the same kind that happened together have the same id. */
  readonly incident: string;
}

export const isDispute = (kind: ChangeKind): boolean => kind === 'disputed' || kind === 'agreed';
