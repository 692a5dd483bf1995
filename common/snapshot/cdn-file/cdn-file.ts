/** A CDN file describes a CDN in place of Traffic Ops. See docs/guides/cdn-file.md. */

export const MAX_FILE_BYTES = 8 * 2 ** 20;
export const MAX_CACHES = 50_000;

/** The key under which the monitoring document keeps the file's text, so that backup files and seeds have it. */
export const FILE_TEXT = 'cdnFileText';

/** What a CDN file holds now, or why it cannot be read. */
export type FileVersion =
  /** `changedMs` is the time of its last change, in ms since 1970. */
  { readonly text: string; readonly changedMs: number } | { readonly problem: string };

/** A CDN file on disk or in a ConfigMap. */
export interface CdnFile {
  /** Its name in messages. */
  readonly name: string;
  /** Returns null while the content is unknown. An unchanged file keeps its object. Never throws. */
  read(): Promise<FileVersion | null>;
  close(): Promise<void>;
}

/** A version of a CDN file is unusable. */
export class CdnFileError extends Error {
  override readonly name = 'CdnFileError';
  /** Each starts with its line, if it has one. */
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(problems.join('; '));
    this.problems = problems;
  }
}
