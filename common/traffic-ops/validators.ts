/** The response headers needed to make a conditional request later. */

export interface Validators {
  readonly etag?: string;
  readonly lastModified?: string;
}

/** Returns undefined if the response has no reliable validator. */
export function validatorsOf(answer: { header(name: string): string | undefined }): Validators | undefined {
  const etag = answer.header('etag');
  if (etag !== undefined) return { etag };
  const lastModified = answer.header('last-modified');
  if (lastModified === undefined) return undefined;
  // Last-Modified has one-second resolution, so a second change within that second would be missed (RFC 9110,
  // 8.8.2.2).
  const age = Date.parse(answer.header('date') ?? '') - Date.parse(lastModified);
  return age >= 1000 ? { lastModified } : undefined;
}

export function validatorHeaders(validators: Validators | undefined): Record<string, string> {
  return {
    ...(validators?.etag === undefined ? {} : { 'If-None-Match': validators.etag }),
    ...(validators?.lastModified === undefined ? {} : { 'If-Modified-Since': validators.lastModified }),
  };
}
