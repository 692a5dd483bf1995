import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/** Creates an empty folder, which `using` or `remove` deletes. */
export const temporaryFolder = (): fs.DisposableTempDir =>
  fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tm-'));

/**
 * Returns the path of an empty folder, which is deleted after the test.
 * @param test a test's context, or `{ after }` in a suite
 */
export function testFolder(test: { after(hook: () => void): void }): string {
  const folder = temporaryFolder();
  test.after(() => folder.remove());
  return folder.path;
}
