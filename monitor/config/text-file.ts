import { readFile, stat } from 'node:fs/promises';
import { decodeText } from '../../common/text-encoding.ts';

/**
 * Reads a text file in UTF-8 or UTF-16, with or without a byte order mark. Windows editors and shells save
 * UTF-16.
 */
export const readText = async (file: string): Promise<string> => decodeText(await readFile(file));

/** Every file that we read is much smaller. */
const MAX_FILE_BYTES = 64 * 1024 * 1024;

export async function readLimitedText(file: string): Promise<string> {
  const { size } = await stat(file);
  if (size > MAX_FILE_BYTES) throw new Error(`it has ${size} bytes; the limit is ${MAX_FILE_BYTES}`);
  return readText(file);
}
