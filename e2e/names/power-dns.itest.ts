/** Three monitors ask Debian's PowerDNS. Each mode runs `faults.ts` with a network and a resolv.conf of its own. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { POWER_DNS } from './named-cdn.ts';

const UNSHARE = ['--map-root-user', '--net', '--mount', '--pid', '--mount-proc', '--kill-child'];

const skip =
  (!fs.existsSync(POWER_DNS) && "needs Debian's pdns-server and pdns-backend-bind") ||
  (spawnSync('unshare', [...UNSHARE, 'ip', 'link']).status !== 0 && 'needs unshare and ip');

describe('faults of DNS take no healthy cache down', { skip, concurrency: true }, () => {
  for (const mode of ['legacy', 'groups'])
    it(mode === 'legacy' ? 'in legacy mode' : 'with groups', async (t) => {
      const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-names-'));
      const faults = path.join(import.meta.dirname, 'faults.ts');
      const child = spawn('unshare', [...UNSHARE, process.execPath, faults, mode, folder]);
      t.after(() => {
        child.kill('SIGKILL');
        fs.rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
      });
      const ended = new Promise((resolve) => child.once('close', resolve));
      const [steps, errors] = await Promise.all([text(child.stdout), text(child.stderr)]);
      assert.equal(await ended, 0, `${steps}${errors}`);
      t.diagnostic(steps);
    });
});
