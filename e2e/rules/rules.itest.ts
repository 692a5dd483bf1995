import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { MetricsRegistry } from '../../monitor/serve/metrics/registry.ts';
import { monitorOf } from '../../monitor/serve/testing/monitor-state.ts';
import { textOf } from '../../monitor/serve/testing/reply-text.ts';
import { missingPromtool, promtool } from './promtool.ts';
import {
  DASHBOARDS_DIRECTORY,
  filesIn,
  RULE_TESTS_DIRECTORY,
  RULES_DIRECTORY,
  readDashboardQueries,
} from './rule-files.ts';

const skip = missingPromtool ?? false;

describe('promtool', { skip }, () => {
  it('accepts every rule file', () => {
    const { status, output } = promtool(['check', 'rules', ...filesIn(RULES_DIRECTORY, '.yaml')]);
    assert.equal(status, 0, output);
  });

  for (const file of filesIn(RULE_TESTS_DIRECTORY, '.yaml')) {
    it(`sees the alerts of ${path.basename(file)} fire and be resolved`, () => {
      const { status, output } = promtool(['test', 'rules', file]);
      assert.equal(status, 0, output);
    });
  }

  it('can read the metrics of a monitor, and has no complaint about our own', async () => {
    const registry = new MetricsRegistry({ state: monitorOf().readState, perCache: () => true });
    const { status, output } = promtool(['check', 'metrics'], textOf(await registry.reply()));
    // 3: it has complaints, here about names that every Node.js process uses.
    assert.ok(status === 0 || status === 3, `${status}: ${output}`);
    assert.doesNotMatch(output, /error while linting|parsing error/);
    assert.deepEqual(
      output.split('\n').filter((line) => line.startsWith('tm_')),
      [],
    );
  });

  it('understands every query of the dashboards', (t: TestContext) => {
    const files = filesIn(DASHBOARDS_DIRECTORY, '.json');
    const rules = files.flatMap(readDashboardQueries).map(({ expr }, i) => ({
      record: `query_${i}`,
      expr: expr
        .replaceAll('$__rate_interval', '5m')
        .replaceAll('$__range', '1h')
        .replace(/\$\{?\w+\}?/g, 'x'),
    }));
    const folder = testFolder(t);
    const file = path.join(folder, 'queries.yaml');
    fs.writeFileSync(file, JSON.stringify({ groups: [{ name: 'dashboards', rules }] }));
    const { status, output } = promtool(['check', 'rules', file]);
    assert.equal(status, 0, output);
  });
});
