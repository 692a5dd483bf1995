import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { decodeMonitoring, MonitoringError } from '../../common/snapshot/decode-monitoring.ts';
import {
  CACHE_PARAMETERS,
  CACHEGROUPS_PREFIX,
  HEADER_PREFIXES,
  MONITOR_PARAMETERS,
  type ParameterValue,
  SITE_PREFIX,
  THRESHOLD_PREFIX,
} from '../../common/snapshot/parameters.ts';
import { monitoringDocument } from '../../common/traffic-ops/testing/fixtures.ts';
import { COMPUTED_STATS } from '../health/thresholds.ts';

const TEXT = readFileSync(new URL('../../docs/reference/profile-parameters.md', import.meta.url), 'utf8');

interface Row {
  /** The names in the first column. */
  readonly names: readonly string[];
  readonly lastColumn: string;
}

/** The rows of the table between `<!-- TITLE -->` and the next comment. */
function rowsOf(title: string): readonly Row[] {
  const [, table = ''] = TEXT.split(`<!-- ${title} -->`);
  const rows = table.slice(0, table.indexOf('<!--')).matchAll(/^\| (`.+?) \|(?:.*\|)? (.+) \|$/gm);
  return [...rows].map(([, first = '', lastColumn = '']) => ({
    names: [...first.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name),
    lastColumn,
  }));
}

describe('docs/reference/profile-parameters.md lists exactly', () => {
  const tables: readonly (readonly [what: string, names: readonly string[]])[] = [
    [
      'parameters of the monitors',
      [...MONITOR_PARAMETERS, `${CACHEGROUPS_PREFIX}GROUP`, `${SITE_PREFIX}NAME`],
    ],
    [
      'parameters of the caches',
      [
        ...CACHE_PARAMETERS,
        `${THRESHOLD_PREFIX}STATISTIC`,
        ...Object.values(HEADER_PREFIXES).map((prefix) => `${prefix}NAME`),
      ],
    ],
    ['computed statistics', COMPUTED_STATS],
  ];
  for (const [title, names] of tables)
    it(`the ${title} that the code reads`, () =>
      assert.deepEqual(
        rowsOf(title)
          .flatMap((row) => row.names)
          .sort(),
        [...names].sort(),
      ));
});

/** Returns true if a monitoring config with this value is refused. */
function isRefused(title: string, name: string, value: ParameterValue): boolean {
  const { config } = monitoringDocument();
  const changes =
    title === 'parameters of the monitors'
      ? { config: Object.assign({}, config, { [name]: value }) }
      : { profiles: [{ name: 'EDGE1', type: 'ATS_PROFILE', parameters: { [name]: value } }] };
  try {
    decodeMonitoring(monitoringDocument(changes));
    return false;
  } catch (error) {
    assert.ok(error instanceof MonitoringError);
    return true;
  }
}

describe('docs/reference/profile-parameters.md says whether a wrong value refuses the config', () => {
  for (const title of ['parameters of the monitors', 'parameters of the caches']) {
    for (const { names, lastColumn } of rowsOf(title)) {
      for (const name of names) {
        it(name, () => {
          const refusesOnlyNumbers = isRefused(title, name, 7) && !isRefused(title, name, 'x');
          assert.equal(lastColumn.includes('a whole number: config refused'), refusesOnlyNumbers);
          assert.equal(
            lastColumn.includes('config refused'),
            [7, 'x', 'x\nx'].some((value) => isRefused(title, name, value)),
          );
        });
      }
    }
  }
});
