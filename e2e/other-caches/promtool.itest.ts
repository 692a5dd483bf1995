import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { randomRuns, seed } from '../../common/testing/full-run.ts';
import { finish } from '../../common/work.ts';
import { InvalidLine, readSamples } from '../../monitor/parse/prometheus/text-format.ts';
import { missingPromtool } from '../rules/promtool.ts';
import { metricTexts } from './metric-texts.ts';

const TEXTS_PER_PAGE = 100;

/** Exit statuses of `promtool check metrics`. Lint findings, such as a missing HELP, are not parse errors. */
const [CLEAN, INVALID, LINT_FINDINGS] = [0, 1, 3];

/** Returns the number of the first invalid line, or null if the page is valid. */
function promtoolsLine(page: string): number | null {
  const input = Buffer.from(page, 'latin1');
  const { status, stderr } = spawnSync('promtool', ['check', 'metrics'], { input, timeout: 60_000 });
  if (status === CLEAN || status === LINT_FINDINGS) return null;
  const [, line] = /parsing error in line (\d+)/.exec(String(stderr)) ?? [];
  assert.ok(status === INVALID && line !== undefined, `promtool failed with status ${status}: ${stderr}`);
  return Number(line);
}

/** Returns null if the page is valid. Any error other than an invalid line fails the test. */
function ourProblem(page: string): { readonly line: number; readonly cause: string } | null {
  try {
    finish(readSamples(Buffer.from(page, 'latin1'), () => {}));
    return null;
  } catch (error) {
    if (!(error instanceof InvalidLine)) throw error;
    const [, line, cause = ''] = /line (\d+): (.*?): '/.exec(error.message) ?? [];
    return { line: Number(line), cause };
  }
}

function assertAgreement(page: string): void {
  const ours = ourProblem(page)?.line ?? null;
  const theirs = promtoolsLine(page.replaceAll('\r\n', '\n'));
  const disputed = page.split('\n')[Math.min(ours ?? Infinity, theirs ?? Infinity) - 1];
  assert.equal(
    ours,
    theirs,
    `first invalid line: ours ${ours}, promtool ${theirs}: ${JSON.stringify(disputed)}`,
  );
}

/** promtool ignores backslashes in a type. */
const ODD_TYPE = /TYPE[^\n]*\\/;

describe('the Prometheus parser and promtool', { skip: missingPromtool ?? false }, () => {
  // promtool takes 50 ms to start and stops at the first error. So each page has all texts of a batch that we
  // accept, and then one that we refuse.
  it('agree on the first invalid line of random pages', async () => {
    const timesTested = new Map<string, number>();
    const timesOf = ({ cause }: { readonly cause: string }): number => timesTested.get(cause) ?? 0;
    for (let run = 0; run < randomRuns(40, 500).numRuns; run++) {
      let page = '';
      const refused: { text: string; cause: string }[] = [];
      const texts = await metricTexts(TEXTS_PER_PAGE, seed + run);
      for (const text of texts.filter((one) => !ODD_TYPE.test(one))) {
        const problem = ourProblem(text) ?? ourProblem(page + text);
        if (problem === null) page += text;
        else refused.push({ text, cause: problem.cause });
      }
      if (run % 20 === 0) assertAgreement(page);
      const [rarest = assert.fail('no text was refused')] = refused.sort((a, b) => timesOf(a) - timesOf(b));
      timesTested.set(rarest.cause, timesOf(rarest) + 1);
      assertAgreement(page + rarest.text);
    }
    assert.ok(timesTested.size >= 15, `too few causes were tested: ${[...timesTested.keys()].join('; ')}`);
  });

  const differences: readonly (readonly [what: string, page: string, isAccepted: boolean])[] = [
    ['CRLF', 'a 1\r\n', true],
    ['a byte order mark', '\xef\xbb\xbfa 1\n', true],
    ['a backslash in a type', '# TYPE a gau\\ge\n', false],
    ['a non-ASCII letter in a type', '# TYPE a \xc5\xbfummary\n', false],
  ];
  for (const [what, page, isAccepted] of differences) {
    it(`differ on ${what}, which we ${isAccepted ? 'accept' : 'refuse'}`, () => {
      assert.equal(ourProblem(page) === null, isAccepted);
      assert.equal(promtoolsLine(page) === null, !isAccepted);
    });
  }
});
