import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { load } from 'js-yaml';
import { updateConditions } from '../../operator/reconcile/conditions.ts';
import { buildConditions, type ConditionFacts } from '../../operator/reconcile/status/group-conditions.ts';
import { member, well } from '../../operator/reconcile/testing/condition-facts.ts';
import { readProjectFile } from '../../scripts/project-files.ts';

/** Argo CD implements this version. */
const LUA = 'lua5.1';
const skip =
  spawnSync(LUA, ['-v']).error === undefined ? false : `${LUA} is not installed: run npm run setup`;

const { data } = load(readProjectFile('crds/argocd/health-check.yaml')) as { data: Record<string, string> };
const script = data['resource.customizations.health.trafficcontrol.cdn_TrafficMonitorGroup'];

function toLua(value: unknown): string {
  if (Array.isArray(value)) return `{${value.map(toLua).join()}}`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  return `{${Object.entries(value).map(([key, inner]) => `${key}=${toLua(inner)}`)}}`;
}

/** Runs the script without Lua's libraries, as Argo CD does. */
function healthOf(group: object): string {
  const input = `local check = function() ${script} end
    local health = setfenv(check, { obj = ${toLua(group)}, ipairs = ipairs })()
    io.write(health.status, ": ", health.message)`;
  return execFileSync(LUA, ['-'], { input, encoding: 'utf8' });
}

function groupWith(changes: Partial<ConditionFacts>, generation = 1): object {
  const facts = { ...well, ...changes };
  const conditions = updateConditions([], buildConditions(facts), { generation: 1, nowMs: 0 });
  return {
    metadata: { generation },
    spec: { paused: facts.paused },
    status: { observedGeneration: 1, retired: facts.leaving, conditions },
  };
}

const typo = member('tm-a-1', { live: false, blocker: 'error', notReadyReason: 'ImagePullBackOff: tm:typo' });

const cases: readonly (readonly [what: string, group: object, health: RegExp])[] = [
  ['without a status', { metadata: { generation: 1 }, spec: {} }, /^Progressing: /],
  ['whose change the operator has not seen', groupWith({}, 2), /^Progressing: /],
  ['that is ready', groupWith({}), /^Healthy: all 2 monitors/],
  ['that rolls out', groupWith({ rollingOut: true }), /^Progressing: its pods are being replaced/],
  ['that is paused', groupWith({ paused: true }), /^Suspended: /],
  ['with a wrong image', groupWith({ rollingOut: true, members: [typo] }), /^Degraded: .*tm:typo/],
  ['whose operator is being replaced', groupWith({ awaitsRelease: true, members: [typo] }), /^Progressing: /],
  [
    'that is retired and stalled',
    groupWith({ awaitsRelease: true, leaving: true, members: [typo] }),
    /^Degraded: /,
  ],
  ['with a dead monitor', groupWith({ members: [member('tm-a-0', { live: false })] }), /^Degraded: no Lease/],
];

describe('the health in Argo CD of a group', { skip }, () => {
  for (const [what, group, health] of cases) test(what, () => assert.match(healthOf(group), health));
});
