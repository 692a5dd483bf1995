/** An image in the values of the chart. */
export interface ImageValues {
  readonly repository: string;
  readonly tag: string;
  /** Empty if the tag selects the image. */
  readonly digest: string;
}

/** Splits `host:port/name:tag` or `host/name@sha256:…`. @throws {Error} without a tag or digest */
export function imageValues(name: string): ImageValues {
  const [repository = '', digest] = name.split('@');
  if (digest !== undefined) return { repository, tag: '', digest };
  // A port comes before the last slash, a tag after it.
  const found = /^(.+):([^:/]+)$/.exec(name);
  if (found?.[1] === undefined || found[2] === undefined)
    throw new Error(`image "${name}" has no tag: name it as registry/name:tag or registry/name@sha256:…`);
  return { repository: found[1], tag: found[2], digest: '' };
}
