/** Buffers for a whole uncompressed document. They are large and short-lived, and their memory must not stay. */

/** Smaller buffers are left to the garbage collector. */
const LARGE_BYTES = 2 ** 20;

/**
 * glibc gives a block of this size back to the system when it is freed. It keeps smaller ones for reuse, in each
 * thread. Pages that are never written take no memory.
 */
const RETURNED_BYTES = 32 * 2 ** 20;

/** Returns the size to allocate for this many bytes. */
export const scratchSize = (bytes: number): number =>
  bytes < LARGE_BYTES ? bytes : Math.max(bytes, RETURNED_BYTES);

/** Frees a large buffer without waiting for a garbage collection. It and all views of its memory become empty. */
export function release({ buffer }: Buffer): void {
  if (buffer instanceof ArrayBuffer && buffer.byteLength >= LARGE_BYTES) buffer.transfer(0);
}
