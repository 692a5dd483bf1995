import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { monitoringDocument } from '../traffic-ops/testing/fixtures.ts';
import { withCaches } from './cdn-file/testing/examples.ts';
import { translateCdnFile } from './cdn-file/translate.ts';
import { decodeMonitoring } from './decode-monitoring.ts';
import { loadCdnFile } from './feed/load-cdn-file.ts';
import { changedSettings, pollChanges, pollSettingsHash } from './guards/poll-changes.ts';
import { snapshotId } from './guards/snapshot-id.ts';

const OPTIONS = { date: 1, configuredCdn: '', monitorName: '' };
const [POLLING, SERVICE] = ['health.polling.header.', 'health.service.header.'];

function profileOf(more: object) {
  const parameters = { 'health.service.url': 'http://${hostname}/', ...more };
  const config = decodeMonitoring(monitoringDocument({ profiles: [{ name: 'EDGE1', parameters }] }));
  return [...config.profiles.values()][0];
}

/** The first of these parameters is on line 5. */
const fileWith = (parameters: object): string =>
  withCaches(4).replace(
    'cachegroups:',
    () =>
      `${Object.entries(parameters)
        .map(([key, value]) => `    ${JSON.stringify(key)}: ${JSON.stringify(value)}\n`)
        .join('')}cachegroups:`,
  );

function problemsOf(text: string): string {
  const translation = translateCdnFile(text, OPTIONS);
  return 'problems' in translation ? translation.problems.join('\n') : '';
}

describe('the headers of a profile', () => {
  it('are trimmed and sorted, and an empty one in Traffic Ops is not set', () => {
    const given = { [`${POLLING}b`]: ' x y\n', [`${POLLING}A`]: 12, [`${SERVICE}C`]: '' };
    const { pollingHeaders, service } = profileOf(given) ?? {};
    assert.deepEqual(pollingHeaders, [
      { name: 'A', value: '12' },
      { name: 'b', value: 'x y' },
    ]);
    assert.deepEqual(service, { url: 'http://${hostname}/' });
  });

  const mistakes: readonly (readonly [parameters: object, problem: RegExp])[] = [
    [{ [`${SERVICE}X`]: 'hidden\r\nY: 1' }, /header\.X.* must be one line/],
    [{ [`${SERVICE}X`]: 'hidden\0' }, /header\.X.* must be one line/],
    [{ [`${SERVICE}X`]: 'hidden ${TOKEN}' }, /no placeholder but \$\{TM_SECRET_NAME\}/],
    [{ [`${SERVICE}X: hidden`]: 'a' }, /header\.X….* must end in the header's name alone/],
    [{ [`${SERVICE}X\r\nhidden`]: 'a' }, /must end in the header's name alone/],
    [{ [`${SERVICE}HOST`]: 'hidden' }, /comes from health\.service\.host/],
    [{ [`${SERVICE}X`]: 'hidden', [`${SERVICE}x`]: 'hidden' }, /header\.x.* is set twice/],
    ...['Connection', 'content-length', 'Transfer-Encoding', 'Accept-Encoding'].map(
      (name) => [{ [SERVICE + name]: 'hidden' }, /the monitor controls this header/] as const,
    ),
    [
      { [`${POLLING}authorization`]: 'hidden', 'health.polling.url': 'http://a:hidden@${hostname}/' },
      /conflicts with the password in health\.polling\.url/,
    ],
  ];
  for (const [parameters, problem] of mistakes)
    it(`${JSON.stringify(parameters)} are refused without their values`, () => {
      const inFile = problemsOf(fileWith(parameters));
      assert.match(inFile, new RegExp(`^line [56]: .*${problem.source}`));
      assert.doesNotMatch(inFile, /hidden/);
      assert.throws(
        () => profileOf(parameters),
        ({ message }: Error) => problem.test(message) && !message.includes('hidden'),
      );
    });

  it('are refused if Traffic Ops sends a number that has lost digits', () => {
    assert.throws(() => profileOf({ [`${POLLING}X`]: 2 ** 60 }), /up to 15 digits/);
  });

  it('get advice in a CDN file if they are written as a mapping', () => {
    const file = fileWith({ 'health.service.headers': { A: 'a', B: 'b' } });
    assert.match(problemsOf(file), /^line 5: .*write each header as health\.polling\.header\.NAME/);
  });

  it('do not hide other problems of their line if they are in quotes', () => {
    const file = withCaches(1).replace(/health.*/, `{ ${SERVICE}X: "a, b", health.fal: 1 }`);
    assert.match(problemsOf(file), /did you mean health\.fall/);
  });

  for (const url of ['polling', 'service'])
    it(`for the ${url} URL are tried when a value changes, and only their names are in the snapshot's ID`, async () => {
      const load = async (name: string, value: string) => {
        const file = fileWith({
          'health.polling.url': 'http://${hostname}/',
          [`health.${url}.header.${name}`]: value,
        }).replaceAll('{ ip:', '{ interface: eth0, ip:');
        const { monitoring, crConfig } = await loadCdnFile(file, OPTIONS);
        return { monitoring: monitoring.value, crConfig };
      };
      const [first, same, changed, renamed] = await Promise.all([
        load('X', 'a'),
        load('X', 'a'),
        load('X', 'b'),
        load('Y', 'a'),
      ]);
      assert.equal(pollChanges(first, same), null);
      const [cache = assert.fail()] = pollChanges(first, changed)?.caches.keys() ?? [];
      assert.deepEqual(changedSettings(cache, first, changed), [`the headers of health.${url}.url`]);
      assert.notEqual(pollSettingsHash(first), pollSettingsHash(changed));
      assert.equal(snapshotId(first), snapshotId(changed));
      assert.notEqual(snapshotId(first), snapshotId(renamed));
    });
});
