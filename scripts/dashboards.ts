/** `npm run dashboards`, deprecated: checks the dashboards, and ignores the options for drawing them. */
import { spawnSync } from 'node:child_process';

const files = ['e2e/dashboards/dashboard.test.ts', 'e2e/rules/panels.itest.ts'];

console.log(
  '"npm run dashboards" is deprecated: it checks the dashboards and draws no pictures. CI checks them too.',
);
process.exitCode =
  spawnSync(process.execPath, ['scripts/test.ts', ...files], { stdio: 'inherit' }).status ?? 1;
