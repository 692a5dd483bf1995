import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { explain } from './explain.ts';
import { explainText, parseStatusText } from './parse-status-text.ts';

describe('a violated threshold', () => {
  const FULL = 'availableBandwidthInKbps too low (393786.00 < 1750000.00)';
  const PLAIN = 'free bandwidth too low (394 Mbps < 1.75 Gbps)';

  for (const [finding, summary] of [
    [FULL, PLAIN],
    ['availableBandwidthInMbps too low (-12.50 < 10.00)', 'free bandwidth too low (-12.5 Mbps < 10 Mbps)'],
    ['availableBandwidthInKbps too low (0.00 < 500.00)', 'free bandwidth too low (0 kbps < 500 kbps)'],
    ['kbps too high (999999.00 > 900000.00)', 'traffic too high (1 Gbps > 900 Mbps)'],
    ['kbps too high (1750400.00 > 1750000.00)', 'traffic too high (1.7504 Gbps > 1.75 Gbps)'],
    ['loadavg too high (30.00 > 25.00)', 'loadavg too high (30.00 > 25.00)'],
  ])
    it(`is explained as "${summary}"`, () => {
      assert.equal(explainText(`REPORTED - ${finding}`).summary, summary);
      assert.equal(explain(parseStatusText(`REPORTED - ${finding}`)).summary, summary);
    });
});
