import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { decodeMonitoring } from '../snapshot/decode-monitoring.ts';
import { monitoringDocument } from '../traffic-ops/testing/fixtures.ts';
import { splitAmongSites } from './split.ts';

/** The longitudes of the cachegroups. Each has one cache. */
const PLACES = { West: -100, 'near-west': -80, middle: 10, 'near-east': 80, east: 100 };

const SITES = {
  'distributed_polling.site.West': 'https://west.test:8443',
  'distributed_polling.site.east': 'https://east.test',
};

function splitOf(site: string, parameters: object, places: Readonly<Record<string, number>> = PLACES) {
  const { trafficServers, config } = monitoringDocument() as { trafficServers: object[]; config: object };
  const document = monitoringDocument({
    trafficServers: Object.keys(places).map((cachegroup) => ({
      ...trafficServers[0],
      hostname: `edge-${cachegroup}`,
      cachegroup,
    })),
    cacheGroups: Object.entries(places).map(([name, longitude]) => ({
      name,
      coordinates: { latitude: 0, longitude },
    })),
    config: { ...config, ...parameters },
  });
  return splitAmongSites(decodeMonitoring(document), site);
}

describe('the split among sites', () => {
  it('gives each cachegroup to its nearest site', () => {
    const [west, east] = [splitOf('West', SITES), splitOf('east', SITES)];
    assert.deepEqual(west.share, ['West', 'near-west']);
    assert.deepEqual(east.share, ['east', 'middle', 'near-east']);
    assert.equal(west.hash, east.hash);
    assert.deepEqual([west.isListed, west.warnings], [true, []]);
  });

  it('follows pins, also to several sites, and then has another hash', () => {
    const pins = {
      'distributed_polling.cachegroups.west': 'Middle, near-east',
      'distributed_polling.cachegroups.east': 'near-east',
    };
    const west = splitOf('West', { ...SITES, ...pins });
    assert.deepEqual(west.share, ['West', 'middle', 'near-east', 'near-west']);
    assert.deepEqual(splitOf('east', { ...SITES, ...pins }).share, ['east', 'near-east']);
    assert.notEqual(west.hash, splitOf('West', SITES).hash);
  });

  it('warns about a site at 0,0, which stands for no coordinates', () => {
    const { warnings } = splitOf('West', SITES, { ...PLACES, east: 0 });
    assert.match(String(warnings), /^site "east" is at 0,0, .*enter those of cachegroup "east"/);
  });

  it('keeps its hash when only a URL changes', () => {
    const moved = { ...SITES, 'distributed_polling.site.east': 'https://other.test' };
    assert.equal(splitOf('West', moved).hash, splitOf('West', SITES).hash);
  });

  it('gives an unlisted site nothing, or everything if no site is listed', () => {
    const [beside, alone] = [splitOf('middle', SITES), splitOf('middle', {})];
    assert.deepEqual([beside.isListed, beside.share, alone.share.length], [false, [], 5]);
    assert.match(String(beside.warnings), /does not list this site, "middle": it has no cachegroups/);
    assert.match(
      String(alone.warnings),
      /it polls the whole CDN; add the parameter distributed_polling.site.middle /,
    );
  });

  it('covers every cachegroup once, whatever the order of the snapshot', () => {
    fc.assert(
      fc.property(
        fc.array(fc.constantFrom(-120, 0, 0.001, 60, 180), { minLength: 3, maxLength: 12 }),
        (longitudes) => {
          const places = longitudes.map((longitude, at) => [`cg-${at}`, longitude] as const);
          const sites = ['cg-0', 'cg-1', 'cg-2'];
          const parameters = sites.map((site) => [`distributed_polling.site.${site}`, 'https://site.test']);
          const splits = sites.map((site) =>
            splitOf(site, Object.fromEntries(parameters.reverse()), Object.fromEntries(places.reverse())),
          );
          assert.equal(new Set(splits.map(({ hash }) => hash)).size, 1);
          assert.deepEqual(splits.flatMap(({ share }) => share).sort(), places.map(([name]) => name).sort());
        },
      ),
    );
  });
});

describe('the parameter of a site', () => {
  const sitesOf = (name: string, value: unknown) => splitOf('west', { [name]: value });

  it('may have any letter case, spaces, empty entries and a trailing slash', () => {
    const { own, sites, warnings } = sitesOf(
      'Distributed_Polling.Site.WEST ',
      ' HTTPS://A.test:8443/ ,, https://[::1]:443,\r\n',
    );
    assert.deepEqual([own, sites[0]?.urls, warnings], ['West', ['https://a.test:8443', 'https://[::1]'], []]);
  });

  for (const value of [
    'http://west.test',
    'west.test:8443',
    'https://west.test/path',
    'https://west.test:0',
    '',
    8443,
  ]) {
    it(`is ignored if it is ${JSON.stringify(value)}`, () => {
      const { sites, warnings } = sitesOf('distributed_polling.site.West', value);
      assert.deepEqual(sites, []);
      assert.match(warnings[0] ?? '', /^parameter "distributed_polling.site.West" .* the site is ignored/);
    });
  }

  it('keeps its good URLs, and shows no password', () => {
    const { sites, warnings } = sitesOf(
      'distributed_polling.site.West',
      'https://me:secret@a.test, https://b.test',
    );
    assert.deepEqual(sites[0]?.urls, ['https://b.test']);
    assert.match(String(warnings), /its other URLs are used/);
    assert.doesNotMatch(String(warnings), /secret/);
  });

  it('gets a warning if it names no cachegroup, as does a pin that names no site', () => {
    const { warnings } = splitOf('West', {
      ...SITES,
      'distributed_polling.site.mars': 'https://mars.test',
      'distributed_polling.cachegroups.middle': 'east',
    });
    assert.match(warnings[0] ?? '', /no cachegroup "mars" with coordinates/);
    assert.match(warnings[1] ?? '', /^parameter "distributed_polling.cachegroups.middle" is ignored/);
  });
});
