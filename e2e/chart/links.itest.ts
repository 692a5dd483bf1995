import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { readRunbooks } from '../../common/runbook-pages.ts';
import { testFolder } from '../../common/testing/folders.ts';
import type { KubeObject } from '../api/rest.ts';
import { missingPromtool, promtool } from '../rules/promtool.ts';
import { programSets } from '../tools/programs.ts';
import { findTools, whyMissing } from '../tools/tools.ts';
import { chartFolder, Helm } from './helm.ts';
import { minimal, objectsIn, specOf } from './rendering.ts';

const missing = whyMissing(programSets.chart) ?? missingPromtool;
if (missing !== null) console.log(`SKIPPED: links of alerts and dashboards: ${missing}`);

type Annotations = Readonly<Record<string, string>>;
interface Rule {
  readonly alert: string;
  readonly annotations: Annotations;
}

async function render(
  t: TestContext,
  webUiUrl?: string,
  runbookBaseUrl?: string,
): Promise<readonly KubeObject[]> {
  const helm = new Helm(findTools(programSets.chart).tools?.helm ?? assert.fail(), null);
  t.after(() => helm.close());
  const metrics = {
    webUiUrl,
    prometheusRule: { enabled: true, runbookBaseUrl },
    dashboards: { enabled: true },
  };
  // JSON leaves out what is undefined.
  const values = JSON.parse(JSON.stringify({ ...minimal, metrics }));
  return objectsIn(await helm.run(['template', 'one', chartFolder, '--namespace', 'own'], values));
}

const rulesIn = (objects: readonly KubeObject[]): readonly Rule[] =>
  (specOf('PrometheusRule', objects) as { groups: { rules: Rule[] }[] }).groups.flatMap(({ rules }) => rules);

/**
 * Checks the links of alerts as Prometheus expands them. The alerts are of another CDN in another namespace, which has
 * one ready monitor. The release's own CDN has none.
 */
function assertLinks(
  t: TestContext,
  objects: readonly KubeObject[],
  expected: Record<string, Annotations>,
): void {
  const labels = { namespace: 'other', cdn: 'cdn2', cachegroup: 'a&b' };
  const rules = rulesIn(objects)
    .filter(({ alert }) => alert in expected)
    .map(({ alert, annotations: { summary, description, runbook, ...annotations } }) => ({
      alert,
      expr: 'failure',
      annotations,
    }));
  const input_series = [
    { series: 'failure{namespace="other", cdn="cdn2", cachegroup="a&b"}', values: '1' },
    { series: 'tm_ready{namespace="other", cdn="cdn2", instance="tm-a-0"}', values: '0' },
    { series: 'tm_ready{namespace="other", cdn="cdn2", instance="tm-a-1"}', values: '1' },
  ];
  const alert_rule_test = Object.entries(expected).map(([alertname, exp_annotations]) => ({
    eval_time: '0m',
    alertname,
    exp_alerts: [{ exp_labels: labels, exp_annotations }],
  }));
  const folder = testFolder(t);
  const file = path.join(folder, 'test.yaml');
  fs.writeFileSync(path.join(folder, 'rules.yaml'), JSON.stringify({ groups: [{ name: 'links', rules }] }));
  const tests = [{ interval: '1m', input_series, alert_rule_test }];
  fs.writeFileSync(file, JSON.stringify({ rule_files: ['rules.yaml'], tests }));
  const { status, output } = promtool(['test', 'rules', file]);
  assert.equal(status, 0, output);
}

const VIEW = '#caches?cachegroup=a%26b&state=down';
const TO_MONITOR = 'kubectl port-forward --namespace other pod/tm-a-1 8080';
const TO_OPERATOR = 'kubectl port-forward --namespace own deployment/one-traffic-monitor-operator 8080:8081';
const FORWARDED = 'http://localhost:8080';
const MONITORS_DOWN = {
  runbook_url: `${FORWARDED}/runbooks/TrafficMonitorsDown.md`,
  port_forward: TO_OPERATOR,
};

describe('the links of alerts and dashboards', { skip: missing ?? false }, () => {
  test('lead to a forwarded port by default, and alerts have the command for it', async (t) => {
    const objects = await render(t);
    const served = await readRunbooks();
    for (const { alert, annotations } of rulesIn(objects))
      assert.ok(served.has(new URL(annotations['runbook_url'] ?? '').pathname), alert);
    assert.ok(
      objects.some(
        ({ kind, metadata }) => kind === 'Deployment' && TO_OPERATOR.includes(`/${metadata.name} `),
      ),
    );
    assertLinks(t, objects, {
      TrafficMonitorCachegroupDown: {
        runbook_url: `${FORWARDED}/runbooks/TrafficMonitorCachegroupDown.md`,
        web_ui_url: `${FORWARDED}/${VIEW}`,
        port_forward: TO_MONITOR,
      },
      TrafficMonitorOperatorStuck: {
        runbook_url: `${FORWARDED}/runbooks/TrafficMonitorOperatorStuck.md`,
        port_forward: TO_OPERATOR,
      },
      TrafficMonitorsDown: MONITORS_DOWN,
    });
  });

  test('lead to the web UI of each CDN with webUiUrl, except when all monitors are down', async (t) => {
    const objects = await render(t, 'https://tm.example.net/{cdn}/');
    assertLinks(t, objects, {
      TrafficMonitorCachegroupDown: {
        runbook_url: 'https://tm.example.net/cdn2/runbooks/TrafficMonitorCachegroupDown.md',
        web_ui_url: `https://tm.example.net/cdn2/${VIEW}`,
      },
      TrafficMonitorOperatorStuck: {
        runbook_url: 'https://tm.example.net/my-cdn/runbooks/TrafficMonitorOperatorStuck.md',
      },
      TrafficMonitorsDown: MONITORS_DOWN,
    });
    const bases = objects
      .flatMap((object) => Object.entries((object['data'] ?? {}) as Record<string, string>))
      .filter(([, text]) => text.includes('"panels"'))
      .map(([file, text]) => [file, ...new Set(text.match(/(?<="url": ")[^#]*/g))]);
    assert.deepEqual(bases, [
      ['cdn-overview.json', 'https://tm.example.net/${cdn:percentencode}/'],
      ['monitors.json', 'https://tm.example.net/${cdn:percentencode}/'],
      ['operator.json', 'https://tm.example.net/${__field.labels.cdn:percentencode}/'],
    ]);
  });

  test('lead to the runbooks at runbookBaseUrl', async (t) => {
    assertLinks(t, await render(t, '', 'https://git.example.net/runbooks/'), {
      TrafficMonitorCachegroupDown: {
        runbook_url: 'https://git.example.net/runbooks/TrafficMonitorCachegroupDown.md',
        web_ui_url: `${FORWARDED}/${VIEW}`,
        port_forward: TO_MONITOR,
      },
      TrafficMonitorsDown: { runbook_url: 'https://git.example.net/runbooks/TrafficMonitorsDown.md' },
    });
  });
});
