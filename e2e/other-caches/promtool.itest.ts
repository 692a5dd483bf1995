import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { randomRuns, seed } from '../../common/testing/full-run.ts';
import { finish } from '../../common/work.ts';
import { readSamples } from '../../monitor/parse/prometheus-text-format.ts';
import { missingPromtool } from '../rules/promtool.ts';
import { metricTexts } from './metric-texts.ts';

const TEXTS_PER_BATCH = 100;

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

/** Returns the first line that we skip, or null if there is none. */
function ourProblem(page: string): { readonly line: number; readonly cause: string } | null {
  const problem = finish(readSamples(Buffer.from(page, 'latin1'), () => {}));
  const [, line, cause = ''] = /line (\d+): (.*?): '/.exec(problem ?? '') ?? [];
  return problem === null ? null : { line: Number(line), cause };
}

describe('the Prometheus parser', { skip: missingPromtool ?? false }, () => {
  // promtool takes 50 ms to start, so it gets one line of each batch: the one whose cause was tested least.
  it('skips only lines that promtool refuses too', async () => {
    const timesTested = new Map<string, number>();
    const timesOf = ({ cause }: { readonly cause: string }): number => timesTested.get(cause) ?? 0;
    for (let run = 0; run < randomRuns(40, 500).numRuns; run++) {
      const skipped = (await metricTexts(TEXTS_PER_BATCH, seed + run)).flatMap((text) => {
        const problem = ourProblem(text);
        return problem === null ? [] : [{ ...problem, text: text.split(/(?<=\n)/)[problem.line - 1] ?? '' }];
      });
      const [rarest = assert.fail('no line was skipped')] = skipped.sort((a, b) => timesOf(a) - timesOf(b));
      timesTested.set(rarest.cause, timesOf(rarest) + 1);
      assert.equal(promtoolsLine(rarest.text.replace('\r\n', '\n')), 1, JSON.stringify(rarest));
    }
    assert.ok(timesTested.size >= 10, `too few causes were tested: ${[...timesTested.keys()].join('; ')}`);
  });
});
