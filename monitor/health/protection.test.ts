import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Fields } from '../../common/json/fields.ts';
import { decodeProfile } from '../../common/snapshot/decode-servers.ts';
import { warningText } from '../../common/snapshot/warning.ts';
import { monitoringConfig } from '../testing/configs.ts';
import { ErrorWindow, responseCounts } from './error-window.ts';
import { isOverload } from './overload.ts';
import { parseStatusText } from './parse-status-text.ts';
import { NO_PROTECTION, protectionOf, protectionWarnings } from './protection.ts';

function read(parameters: object, ofMonitors = {}) {
  const profile = decodeProfile(new Fields({ name: 'EDGE1', parameters }, 'profiles[0]'));
  const config = monitoringConfig({ profiles: [profile], parameters: ofMonitors });
  const [edge, mid] = [true, false].map((isEdge) => protectionOf(profile, config, isEdge));
  return { edge, mid, warnings: protectionWarnings(config).map(warningText) };
}

describe('the parameters of the protections', () => {
  it('turn nothing on if they are missing or have their defaults', () => {
    const off = { edge: undefined, mid: undefined, warnings: [] };
    assert.deepEqual([read({}), read({ 'health.fall': 1, 'health.hold.max.ms': 0 })], [off, off]);
  });

  it('may be numbers, or strings as people type them', () => {
    const { edge, warnings } = read({
      'health.min.available.percent': '75 %',
      'health.fall': ' 3\r',
      'health.rise': 2,
      'health.hold.max.ms': 300_000,
      'health.errors.max.percent': '2.5',
    });
    const values = {
      minPercent: 75,
      cdnMinPercent: 0,
      fall: 3,
      rise: 2,
      maxHoldMs: 300_000,
      maxErrorPercent: 2.5,
    };
    assert.deepEqual([edge, warnings], [values, []]);
  });

  it('give the minimum of the CDN only to edge caches', () => {
    const { edge, mid } = read({}, { 'health.min.available.percent': 50 });
    assert.deepEqual([edge, mid], [{ ...NO_PROTECTION, cdnMinPercent: 50 }, undefined]);
  });

  for (const value of [0, -1, 101, '2.5', '3%', 'three', '', true, null, [3]]) {
    it(`ignore health.fall ${JSON.stringify(value)} with a warning, and keep the others`, () => {
      const { edge, warnings } = read({ 'health.fall': value, 'health.rise': 2 });
      assert.deepEqual(edge, { ...NO_PROTECTION, rise: 2 });
      assert.deepEqual(warnings, [
        `profile "EDGE1": health.fall is ${JSON.stringify(value)}, so it is ignored; set it in Traffic Ops to a whole number from 1 to 100`,
      ]);
    });
  }

  it("name the monitors' profile if its value is invalid", () => {
    assert.deepEqual(read({}, { 'health.min.available.percent': 150 }).warnings, [
      "the monitors' profile: health.min.available.percent is 150, so it is ignored; set it in Traffic Ops to a number from 0 to 100",
    ]);
  });
});

describe("a Go monitor's status text", () => {
  const high = 'loadavg too high (30.00 > 25.00)';
  for (const [text, expected] of [
    [`REPORTED - ${high}`, true],
    [`REPORTED - ${high}; eth0: maximum bandwidth exceeded`, true],
    ['REPORTED - available; eth0:1: maximum bandwidth exceeded', true],
    ['REPORTED - available', false],
    ['REPORTED - system.notAvailable == true; eth0: maximum bandwidth exceeded', false],
    [`REPORTED - ${high}; eth1: not found in polled data`, false],
    [`REPORTED - could not parse 'x'; ${high}`, false],
    ['ADMIN_DOWN - available; eth0: maximum bandwidth exceeded', false],
  ] as const)
    it(`is ${expected ? 'an' : 'no'} overload: ${text}`, () =>
      assert.equal(isOverload(parseStatusText(text)), expected));
});

describe('the share of 5xx', () => {
  /** Returns the share after each reading: seconds, responses and errors. */
  function shares(...readings: (readonly [number, number, number])[]) {
    const window = new ErrorWindow({ all: 5000, errors: 4000 }, 0);
    return readings.map(([seconds, all, errors]) => {
      window.add({ all, errors }, 1000 * seconds);
      return window.share;
    });
  }

  it('covers the last two steps, from 100 responses on', () => {
    assert.deepEqual(shares([3, 5099, 4099], [6, 5200, 4100], [9, 5400, 4100], [12, 5600, 4100]), [
      null,
      0.5,
      0.25,
      0,
    ]);
  });

  it('starts again with the counters, and expires without traffic', () => {
    assert.deepEqual(shares([6, 200, 200], [12, 400, 250], [60, 400, 250], [72, 400, 250]), [
      null,
      0.25,
      0.25,
      null,
    ]);
  });

  it('needs both counters as numbers', () => {
    const counts = (all: unknown, errors: unknown) =>
      responseCounts(
        new Map([
          ['proxy.process.http.completed_requests', all],
          ['proxy.process.http.5xx_responses', errors],
        ]),
      );
    assert.deepEqual(
      [counts('10', 1), counts(10, undefined), counts('x', 1), counts('1e999', 1)],
      [{ all: 10, errors: 1 }, null, null, null],
    );
  });
});
