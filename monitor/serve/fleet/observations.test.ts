import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readReport, readReportRequest, reportPath } from '../../fleet/reports/report-format.ts';
import { verdictsOf } from '../../testing/group-verdicts.ts';
import { parseQuery } from '../http/url.ts';
import { observationsReply } from './observations.ts';

const replyTo = (query: string, groups: Parameters<typeof observationsReply>[1]) =>
  observationsReply(parseQuery(query), groups, { address: '127.0.0.1' });

describe('/api/observations', () => {
  it('answers 404 in legacy mode', () => {
    assert.equal(replyTo('', null).status, 404);
  });

  it('answers 503 without a plan', () => {
    const { status, body } = replyTo('', { report: () => null });
    assert.equal(status, 503);
    assert.match(String(body), /no snapshot or no assignment yet/);
  });

  for (const [request, reason] of [
    ['{', /the parameter request cannot be read: /],
    ['[]', /expected an object/],
    ['{"relay":"apac"}', /invalid relay/],
  ] as const) {
    it(`answers 400 to the request ${request}`, () => {
      const query = `request=${encodeURIComponent(request)}`;
      const { status, body } = replyTo(query, { report: () => assert.fail() });
      assert.equal(status, 400);
      assert.match(String(body), reason);
    });
  }

  it('compresses only large reports', () => {
    const report = verdictsOf('apac').reports.answer(readReportRequest());
    const isPlain = (cdn: string) =>
      replyTo('', { report: () => report && { ...report, cdn } }).isPlain === true;
    assert.deepEqual([isPlain('cdn'), isPlain('cdn'.repeat(3000))], [true, false]);
  });

  it('answers with the report for the request', (t) => {
    const { reports } = verdictsOf('apac');
    const report = t.mock.method(reports, 'answer');
    const request = { ...readReportRequest(), group: 'emea', monitor: 'a&b+c', relay: ['amer'] };
    const { status, body } = replyTo(reportPath(request).split('?')[1] ?? '', {
      report: (one) => reports.answer(one),
    });
    assert.equal(status, 200);
    assert.deepEqual(report.mock.calls[0]?.arguments, [request]);
    assert.deepEqual(
      readReport(JSON.parse(String(body))).caches.map(([name]) => name),
      ['edge-1'],
    );
  });
});
