/** The name, version and start time of this process. */
export interface Identity {
  readonly version: string;
  /** `NO_REVISION` if it is not known. */
  readonly gitRevision: string;
  readonly buildTimestamp: string;
  /** The program name, used in routes and in `User-Agent`. */
  readonly program: string;
  /** The working directory at startup. */
  readonly directory: string;
  /** ms since the epoch. */
  readonly startedMs: number;
}

/** The text that the Go monitor shows in `/publish/Stats` if the build has no revision. */
export const NO_REVISION = 'No Git Revision Specified. Please build with GIT_REVISION set.';

/** Returns `traffic_monitor-<version>.<first six characters of the revision, or "unknown">`. */
export const versionText = ({ version, gitRevision }: Identity): string =>
  `traffic_monitor-${version}.${gitRevision === NO_REVISION ? 'unknown' : gitRevision.slice(0, 6)}`;

/** Returns the `User-Agent` of all outgoing requests. */
export const formatUserAgent = ({ program, version }: Identity): string => `${program}/${version}`;
