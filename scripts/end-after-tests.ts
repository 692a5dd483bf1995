import fs from 'node:fs';
import os from 'node:os';
import { after } from 'node:test';

/** Time to write the last results. */
const GRACE_MS = 10_000;

// Exits after the tests, even if one left a handle open. Node's `--test-force-exit` would exit before the
// last results are written, and lose them silently.
after(() => {
  // Shows that no test has ended the process early.
  fs.writeFileSync(process.env['TESTS_ENDED'] ?? os.devNull, '');
  setTimeout(() => {
    console.log(`ended with open resources: ${process.getActiveResourcesInfo().join(', ')}`);
    process.exit();
  }, GRACE_MS).unref();
});
