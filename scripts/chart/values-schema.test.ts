import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv } from 'ajv';
import type { Form } from '../../operator/api/v1alpha1/schema-kinds.ts';
import { valueFormats, valuesSchema } from './values-schema.ts';

const validate = new Ajv({ strictTypes: false }).compile(valuesSchema());
const isTaken = (more: object): boolean => validate({ cdn: 'my-cdn', ...more });

test('a group may set a default of all groups to null, at any depth', () => {
  const emea = {
    strategy: null,
    redundancy: null,
    resources: { limits: { cpu: null, memory: '2Gi' } },
    service: { type: 'ClusterIP', loadBalancerSourceRanges: null },
    podTemplate: null,
  };
  assert.ok(isTaken({ groups: { emea } }), JSON.stringify(validate.errors));
  assert.ok(!isTaken({ groupDefaults: emea }), 'there is nothing to leave out');
  assert.ok(!isTaken({ groups: { emea: { resources: { limits: { memory: true } } } } }));
});

test('a group may be left blank', () => {
  assert.ok(isTaken({ groups: { emea: {} } }));
  assert.ok(isTaken({ groups: { emea: null } }));
  assert.ok(!isTaken({ groups: { emea: 'cg-london' } }));
});

test('quantities may be null', () => {
  const resources = { requests: null, limits: { cpu: null } };
  assert.ok(isTaken({ operator: { resources }, hooks: { resources } }), JSON.stringify(validate.errors));
});

test('the schema has no pattern, whose error would be a regular expression', () => {
  assert.doesNotMatch(JSON.stringify(valuesSchema()), /"(pattern|form)":/);
});

test('common labels have names and values that Kubernetes accepts', () => {
  const { commonLabels } = valueFormats()['properties'] as { commonLabels: Record<string, { form: Form }> };
  const isName = (name: string) => new RegExp(commonLabels['propertyNames']?.form.pattern ?? '').test(name);
  const isValue = (value: string) =>
    new RegExp(commonLabels['additionalProperties']?.form.pattern ?? '').test(value);
  for (const name of ['team', 'example.net/cost-center', 'a.b', `x/${'a'.repeat(63)}`])
    assert.ok(isName(name), name);
  for (const name of ['a b', '', '-a', 'a-', 'a/b/c', '/a', 'a/', 'A.net/a', 'a..b/c', 'a'.repeat(64)])
    assert.ok(!isName(name), name);
  assert.deepEqual(['cdn', '4_7.a', '', 'a b', '-a'].filter(isValue), ['cdn', '4_7.a', '']);
  for (const value of ['a'.repeat(64), 7]) assert.ok(!isTaken({ commonLabels: { team: value } }), `${value}`);
});
