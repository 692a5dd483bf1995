import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { lossIn } from '../../peers/peer-states.ts';
import { verdictsOf } from '../../testing/group-verdicts.ts';
import { linksOf } from '../../testing/links.ts';
import { httpServer } from '../../testing/servers.ts';
import { readReportRequest } from '../reports/report-format.ts';
import { parsePeerPoll } from './parse-peer-poll.ts';
import { fetchReport } from './report-client.ts';

describe('a failed request for a report', () => {
  const report = () => JSON.stringify(verdictsOf('apac').reports.answer(readReportRequest(undefined)));

  for (const [what, status, body, site, loss] of [
    ['a monitor returns 503', 503, () => '', undefined, 'not-ready'],
    ["a site's load balancer returns 503", 503, () => '', 'tokyo', 'silent'],
    ['the response is no report', 200, () => '<html>', undefined, 'unreadable'],
    ['the monitor has another CDN', 200, report, undefined, 'unusable'],
  ] as const)
    it(`has the code ${loss} if ${what}`, async (t) => {
      const { port } = await httpServer(t, (_, response) => void response.writeHead(status).end(body()));
      const url = `http://127.0.0.1:${port}`;
      const expected = { cdn: 'another-cdn', ...(site && { site }) };
      const outcome = await fetchReport(linksOf(t, []).client, url, {}, expected, 120_000);
      assert.ok(outcome.kind === 'failure');
      assert.equal(lossIn(parsePeerPoll('apac', url, { endMs: 0, monotonicMs: 0, outcome }).outcome), loss);
    });
});
