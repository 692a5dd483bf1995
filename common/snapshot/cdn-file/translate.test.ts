import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cachegroupName, cacheName, monitorName, profileName } from '../../ids.ts';
import { Fields } from '../../json/fields.ts';
import { planProbes } from '../cache-probes.ts';
import { decodeMonitoring } from '../decode-monitoring.ts';
import { decodeProfile } from '../decode-servers.ts';
import { loadCdnFile } from '../feed/load-cdn-file.ts';
import { snapshotId } from '../guards/snapshot-id.ts';
import type { MonitoringConfig } from '../monitoring.ts';
import { MAX_CACHES } from './cdn-file.ts';
import { EXAMPLE, withCaches } from './testing/examples.ts';
import { translateCdnFile } from './translate.ts';

const OPTIONS = { date: 1_800_000_000, configuredCdn: '', monitorName: '' };

function configOf(text: string, options = OPTIONS) {
  const translation = translateCdnFile(text, options);
  if ('problems' in translation) assert.fail(translation.problems.join('\n'));
  return decodeMonitoring(JSON.parse(translation.monitoring));
}

function problemsOf(text: string, options = OPTIONS): readonly string[] {
  const translation = translateCdnFile(text, options);
  return 'problems' in translation ? translation.problems : [];
}

function urlsOf(text: string, name: string) {
  const { caches, profiles } = configOf(text);
  const server = caches.get(cacheName(name)) ?? assert.fail();
  const probes = planProbes(server, profiles.get(server.profile), 'both');
  if (typeof probes === 'string') assert.fail(probes);
  return probes.flatMap((probe) => [probe.kind === 'http' ? probe.url : null, probe.service?.url]);
}

const edit = (from: string | RegExp, to: string): string => {
  const text = EXAMPLE.replace(from, () => to);
  assert.notEqual(text, EXAMPLE);
  return text;
};

describe('a CDN file', () => {
  it('becomes a monitoring config', () => {
    const { caches, cachegroups, profiles, deliveryServices, parameters } = configOf(EXAMPLE);
    assert.deepEqual(
      Array.from(caches.values(), ({ name, status, cachegroup }) => `${name} ${status} ${cachegroup}`),
      ['edge-1 REPORTED london', 'edge-2 ADMIN_DOWN london'],
    );
    assert.deepEqual(cachegroups.get(cachegroupName('london')), { latitude: 51.5, longitude: -0.1 });
    assert.deepEqual(profiles.get(profileName('default'))?.thresholds, [
      { stat: 'loadavg', comparator: '<', value: 25 },
    ]);
    assert.equal(deliveryServices.size, 0);
    assert.equal(parameters.get('heartbeat.polling.interval'), 6000);
    assert.deepEqual(urlsOf(EXAMPLE, 'edge-2'), [
      'http://192.0.2.11:9100/metrics',
      'http://192.0.2.11:8080/cache-health',
    ]);
  });

  it('has optional addresses, names, limits, parameters and monitors', () => {
    const text = `${edit('eth0 }', 'eth0, ip6: 2001:db8::a/64, fqdn: e.example.net, maxBandwidth: 1e+07 }')}
    monitors: { tm-1: { ip: 2001:db8::1 }, tm-2: { fqdn: tm.example.net, port: 81, status: offline } }
parameters:
  health.polling.interval: 900
  peer.polling.keepalive: False
  distributed_polling.site.london: [https://a.example.net, https://b.example.net]`;
    const { caches, monitors, parameters } = configOf(text, { ...OPTIONS, monitorName: 'other' });
    const cache = caches.get(cacheName('edge-1'));
    assert.deepEqual([cache?.fqdn, cache?.interfaces[0]?.maxBandwidth], ['e.example.net', 10_000_000]);
    assert.equal(urlsOf(text, 'edge-1')[2], 'http://[2001:db8::a]:9100/metrics');
    assert.deepEqual(
      Array.from(monitors.values(), (one) => `${one.fqdn} ${one.port} ${one.cachegroup} ${one.status}`),
      ['2001:db8::1 8080 london ONLINE', 'tm.example.net 81 london OFFLINE'],
    );
    assert.deepEqual(Object.fromEntries(parameters), {
      'heartbeat.polling.interval': 900,
      'health.polling.interval': 900,
      'peers.polling.interval': 6000,
      'peer.polling.keepalive': 'false',
      'distributed_polling.site.london': 'https://a.example.net,https://b.example.net',
    });
  });

  it('has defaults for damping and history, which Traffic Ops does not have', () => {
    const valuesIn = ({ profiles }: MonitoringConfig) =>
      Array.from(profiles.values(), ({ protection, historyCount }) => ({ ...protection, historyCount }));
    assert.deepEqual(valuesIn(configOf(EXAMPLE)), [{ 'health.fall': 3, 'health.rise': 2, historyCount: 5 }]);
    const explicit = edit(
      'cachegroups:',
      '    Health.Fall: 1\n    health.rise: 1\n    history.count: 1\ncachegroups:',
    );
    assert.deepEqual(valuesIn(configOf(explicit)), [{ 'health.fall': 1, 'health.rise': 1, historyCount: 1 }]);
    const { protection, historyCount } = decodeProfile(new Fields({ name: 'EDGE' }, ''));
    assert.deepEqual([protection, historyCount], [undefined, 0]);
  });

  it('has the same ID on each monitor, also if it lists none', async () => {
    const text =
      'name: shop\ncachegroups: { west: { caches: { edge: { ip: 192.0.2.1 } } } }\nprofiles: { default: { health.service.url: "http://${hostname}/" } }';
    const idOn = async (monitorName: string): Promise<string> => {
      const { monitoring, crConfig } = await loadCdnFile(text, { ...OPTIONS, monitorName });
      return snapshotId({ monitoring: monitoring.value, crConfig });
    };
    assert.equal(await idOn('tm-west'), await idOn('tm-east'));
  });

  it('has the ID that monitors of 0.5.0 give it, so that they do not see a differing copy', async () => {
    for (const [keys, id] of [
      ['', 'file-26057f9bee59f288'],
      ['health.fall: 3', 'file-3a5f4ace5fe24023'],
      ['health.rise: 1\n    history.count: 5\n    health.hold.max.ms: 1m', 'file-55f2e0b61f7e693e'],
    ]) {
      const { monitoring, crConfig } = await loadCdnFile(
        edit('cachegroups:', `    ${keys}\ncachegroups:`),
        OPTIONS,
      );
      assert.equal(snapshotId({ monitoring: monitoring.value, crConfig }), id);
    }
  });

  it('lists the monitor that reads it, if it lists no other', () => {
    assert.ok(configOf(EXAMPLE, { ...OPTIONS, monitorName: 'tm-1' }).monitors.has(monitorName('tm-1')));
  });

  it('polls only the service URL if there is no other, and uses port for https too', () => {
    const text = withCaches(1).replace('http:', 'https:').replace(' }\n', ', port: 8443 }\n');
    assert.deepEqual(urlsOf(text, 'edge-0'), [null, 'https://127.1.0.0:8443/cache-health']);
    assert.equal(configOf(text).caches.get(cacheName('edge-0'))?.interfaces[0]?.monitor, false);
  });

  it('keeps names that YAML would take for booleans or numbers', () => {
    const text = edit('london', 'no').replace('edge-1', '010').replace('edge-2', '1.10');
    assert.deepEqual(
      Array.from(configOf(text).caches.values(), (one) => `${one.cachegroup} ${one.name}`),
      ['no 010', 'no 1.10'],
    );
  });

  it('lets a profile extend another', () => {
    const text = edit('default:', 'default: &base').replace(
      'cachegroups:',
      '  big: { <<: *base, Health.Threshold.loadavg: 50 }\n$&',
    );
    const big = configOf(text).profiles.get(profileName('big'));
    assert.deepEqual(
      [big?.pollingFormat, big?.thresholds],
      ['prometheus', [{ stat: 'loadavg', comparator: '<', value: 50 }]],
    );
  });

  it('may have a cachegroup without caches', () => {
    const { caches, cachegroups } = configOf(`${EXAMPLE}  paris:\n    caches:\n  rome:\n`);
    assert.deepEqual([caches.size, cachegroups.size], [2, 3]);
  });

  it('takes times with units', () => {
    const times = {
      '500ms': 500,
      '2s': 2000,
      '1.1 S': 1100,
      '1m30s': 90_000,
      '2min': 120_000,
      '.1h': 360_000,
      750: 750,
    };
    for (const [time, ms] of Object.entries(times)) {
      const keys = ['connection.timeout', 'hold.max.ms', 'threshold.queryTime'].map(
        (key) => `health.${key}: ${time}`,
      );
      const text = edit(
        'health.threshold.loadavg: 25',
        [...keys, `health.threshold.serviceTime: <= ${time}`].join('\n    '),
      );
      const { profiles, parameters } = configOf(`${text}parameters: { peers.polling.interval: ${time} }`);
      const { connectionTimeoutMs, protection, thresholds } =
        profiles.get(profileName('default')) ?? assert.fail();
      assert.deepEqual(
        [
          connectionTimeoutMs,
          protection?.['health.hold.max.ms'],
          parameters.get('peers.polling.interval'),
          ...thresholds.map(({ value }) => value),
        ],
        Array(5).fill(ms),
      );
    }
  });

  it('polls the exporter at the management address, and a cache without an address by its name', () => {
    for (const [address, host] of Object.entries({
      '10.0.0.1/24': '10.0.0.1',
      '"fd00::1"': '[fd00::1]',
      'm.test': 'm.test',
    }))
      assert.deepEqual(
        urlsOf(edit('ip: 192.0.2.10', `fqdn: e.test, managementAddress: ${address}`), 'edge-1'),
        [`http://${host}:9100/metrics`, 'http://e.test/cache-health'],
      );
  });

  it('keeps health.service.body as written', () => {
    for (const [written, body] of [
      ['\t"a\tb"', 'a\tb'],
      [' " healthy"', ' healthy'],
      [" 'up '", 'up '],
      [' "up\\n"', 'up\n'],
      [' "state\u00A0: up"', 'state\u00A0: up'],
      [' 007', '007'],
      [' |\n      {\n      \t"up": true\n      }', '{\n\t"up": true\n}'],
    ]) {
      const [profile] = configOf(edit('threshold.loadavg: 25', `service.body:${written}`)).profiles.values();
      assert.equal(profile?.service?.body, body);
    }
  });

  it('merges two << unless they give a key different values', () => {
    const anchors = 'x-a: &a { port: 80, status: REPORTED }\nx-b: &b { port: 80, status: ADMIN_DOWN }\n';
    const merging = (keys: string): string => anchors + edit('eth0 }', `eth0, ${keys} }`);
    for (const keys of ['<<: [*b, *a]', '<<: *a, <<: *b, status: ADMIN_DOWN', '<<: { port: 80 }, <<: *b'])
      assert.equal(configOf(merging(keys)).caches.get(cacheName('edge-1'))?.status, 'ADMIN_DOWN');
    for (const keys of ['<<: *a, <<: *b', '<<: *b, <<: *a'])
      assert.match(problemsOf(merging(keys)).join(), /^line 15: two << .* on lines [12] and [12]; write <</);
  });

  it('can have 20,000 caches', async () => {
    const { monitoring, crConfig } = await loadCdnFile(withCaches(20_000), OPTIONS);
    assert.deepEqual([monitoring.value.caches.size, crConfig.caches.size], [20_000, 20_000]);
  });
});

describe('a CDN file as people save and type it means the same', () => {
  const variants: Record<string, string> = {
    'a byte order mark': `\uFEFF${EXAMPLE}`,
    CRLF: EXAMPLE.replaceAll('\n', '\r\n'),
    CR: EXAMPLE.replaceAll('\n', '\r'),
    'empty rows, comments and trailing spaces': EXAMPLE.replaceAll('\n', '  \n\n  # note\n'),
    'no-break spaces': EXAMPLE.replaceAll(' ', '\u00A0'),
    'no last line break': EXAMPLE.trimEnd(),
    'document markers': `---\n${EXAMPLE}...\n---\n`,
    'keys in capitals': EXAMPLE.replace(/(?<![\w-])(?!default|london|edge|http)[a-z.]+(?=:)/g, (key) =>
      key.toUpperCase(),
    ),
    'values in another case': edit('ADMIN_DOWN', 'admin_down, profile: Default')
      .replace('prometheus', 'Prometheus')
      .replace('hostname', 'HOSTNAME'),
    'quoted numbers': EXAMPLE.replace(/: (25|51\.5|-0\.1|8080)\b/g, ': "$1"'),
    'a leading zero': edit('8080', '08080'),
    'anchors under x- and dot keys': `x-a: &a { interface: eth0 }\n.b: [1]\n${edit('interface: eth0 }', '<<: *a }')}`,
    'empty sections': `${EXAMPLE}    monitors:\nparameters:\n  # health.polling.interval: 1s\n`,
    'an empty list as a section': `${EXAMPLE}    monitors: []\n`,
    'tabs between braces': EXAMPLE.replace(/[{,] | \}|(?<=edge-1:) /g, (text) => text.replace(' ', '\t')),
    'braces over several lines': edit(
      '{ ip: 192.0.2.10, interface: eth0 }',
      '{\n\tip: 192.0.2.10, # a\n\t\tinterface: eth0\n      }',
    ),
    'a space after the comparator': edit(': 25', ': < 25'),
  };
  for (const [what, text] of Object.entries(variants))
    it(what, () => assert.deepEqual(configOf(text), configOf(EXAMPLE)));
});

describe('a CDN file is refused with the line and the cause', () => {
  const bomb = Array.from({ length: 30 }, (_, n) => `a${n + 1}: &a${n + 1} [*a${n}, *a${n}, *a${n}]`).join(
    '\n',
  );
  const cases: [string, RegExp][] = [
    ['', /^line 1: the file is empty$/],
    [`\`\`\`yaml\n${EXAMPLE}`, /^line 1: not valid YAML: .*remove the lines with/],
    [edit(/profiles:.*(?=cachegroups)/s, 'profiles: {}\n'), /^line 2: "profiles" has no profile$/],
    ['just text', /^line 1: the CDN is a single value/],
    [edit('name:', 'nmae:'), /^line 1: the CDN has the unknown key "nmae": its keys are name, profiles/],
    [
      edit('interface: eth0 }', 'interfase: eth0 }'),
      /^line 13: cache "edge-1" has the unknown key "interfase": did you mean interface\?$/,
    ],
    [edit('ip: 192.0.2.10', 'ip:192.0.2.10'), /^line 13: .* unknown key "ip": put a colon and a space/],
    [edit('health.service.url', 'health.servise.url'), /^line 6: .*did you mean health\.service\.url\?$/],
    [edit('edge-2', 'Edge-1'), /^line 14: cache "Edge-1" is already on line 13$/],
    [
      `${EXAMPLE}  paris:\n    caches:\n      edge-2: { ip: 192.0.2.9, interface: eth0 }`,
      /^line 17: cache "edge-2" is already on line 14$/,
    ],
    [edit('port: 8080', 'port: 8080, Port: 80'), /^line 14: cache "edge-2" already has port on line 14$/],
    [edit('edge-2', 'edge 2'), /^line 14: the name of cache "edge 2" must be/],
    [edit('london', 'z\uFFFDrich'), /^line 9: .*save the file as UTF-8$/],
    [
      edit('192.0.2.10', '192.0.2.010'),
      /^line 13: ip of cache "edge-1" is "192.0.2.010": must be an IP address$/,
    ],
    [edit('192.0.2.10', 'edge-1.example.net'), /^line 13: ip .*; for a host name, use the key fqdn$/],
    [edit('ip: 192.0.2.10', 'ip6: edge-1'), /^line 13: ip6 .*; for a host name, use the key fqdn$/],
    [edit('ip: 192.0.2.10', 'host: edge-1'), /^line 13: .* unknown key "host": use fqdn for a host name/],
    [edit('ip: 192.0.2.10', 'hostName: edge-1'), /^line 13: .* "hostName": use fqdn for a host name/],
    [
      edit('threshold.loadavg: 25', 'service.body: {"status":"UP"}'),
      /^line 7: health\.service\.body .*; put a value that starts with \{ or \[ in single quotes$/,
    ],
    [edit('ip: 192.0.2.10, ', ''), /^line 13: cache "edge-1" needs an ip or an fqdn$/],
    [edit('192.0.2.10', '"::1", ip6: "::2"'), /^line 13: cache "edge-1" has two IPv6 addresses/],
    [edit(', interface: eth0 }', ' }'), /^line 13: cache "edge-1" needs an interface/],
    [edit('8080', '80800'), /^line 14: port .* must be a whole number from 1 to 65535$/],
    [edit('8080', '8080, maxBandwidth: 10G'), /^line 14: maxBandwidth .* of kbit\/s/],
    [edit('ADMIN_DOWN', 'drained'), /^line 14: status .* must be one of REPORTED, ADMIN_DOWN/],
    [edit('ADMIN_DOWN', ''), /^line 14: status of cache "edge-2" has no value/],
    [
      edit('ADMIN_DOWN', 'ONLINE, profile: defualt'),
      /^line 14: .*unknown profile "defualt": did you mean default\?$/,
    ],
    [edit('51.5', '51,5'), /^line 10: latitude .* is "51,5": must be a number/],
    [edit('    latitude: 51.5\n', ''), /^line 9: .*needs both latitude and longitude/],
    [edit(': 25', ': >1750000'), /^line 7: not valid YAML: .*; put the value in quotes$/],
    [edit(': 25', ': >5'), /^line 7: health\.threshold\.loadavg .* in quotes$/],
    [edit('prometheus', 'prom'), /^line 4: health\.polling\.format .* must be one of astats/],
    [
      edit('http://${hostname}:9100', 'http://user:secret@${host}:9100'),
      /^line 5: health\.polling\.url of profile "default" must be an http/,
    ],
    [edit('    latitude', '\tlatitude'), /^line 10: not valid YAML: /],
    [edit(/ {6}edge-1.*/s, '      - edge-1\n'), /^line 12: "caches" is a list/],
    [edit(/ {6}edge-1.*/s, ''), /^line 12: the file ends without any cache$/],
    [
      edit('eth0 }', 'eth0, managementAddress: 10.0.0 }'),
      /^line 13: managementAddress .* an IP address or a host name/,
    ],
    [
      withCaches(1).replace(' }\n', ', managementAddress: m }\n'),
      /^line 8: .*has a managementAddress, but profile/,
    ],
    [
      edit('//${hostname}/', '//tm:${PASSWORD}@${hostname}/'),
      /^line 6: .*\$\{TM_SECRET_NAME\} as the password$/,
    ],
    [edit('threshold.loadavg: 25', 'service.status: [200, ok]'), /^line 7: .*must be a list of status codes/],
    [edit('threshold.loadavg: 25', 'connection.timeout: 2 days'), /^line 7: .*with a unit: 500ms, 2s/],
    [edit('threshold.loadavg: 25', 'connection.timeout: 11m'), /^line 7: .*is "11m": .* to 600000/],
    [edit(': 25', ': 25s'), /^line 7: health\.threshold\.loadavg .*is "25s"/],
    [edit('    latitude', '    x-a: 1\n    latitude'), /^line 10: .*unknown key "x-a"/],
    [edit(': 25', `: ${'1'.repeat(9000)}x`), /^line 7: .*more than 8192 characters/],
    [`x-a: [${'a,'.repeat(700_000)}]`, /^line 1: the file has more than 700000 lines and items/],
    ['-\n'.repeat(700_001), /^line 700001: the file has more than 700000 lines and items/],
    [edit(/ {4}caches.*/s, ''), /^line 11: the file ends without any cache$/],
    [edit(/cachegroups.*/s, ''), /^line 7: the file ends without the key cachegroups$/],
    [
      edit(/ {4}health\.polling.*\n.*\n/, ''),
      /^line 5: health\.threshold\.loadavg .* needs health\.polling\.url/,
    ],
    [edit('my-cdn', '!include name.yaml'), /^line 1: the YAML tag !include is not supported$/],
    [edit('my-cdn', '*name'), /^line 1: \*name has no anchor/],
    [`${EXAMPLE}---\n${EXAMPLE}`, /^line 16: a second YAML document starts/],
    [`a0: &a0 [x]\n${bomb}`, /^line \d+: aliases repeat more than 8 MiB/],
    [`a: ${'['.repeat(5000)}`, /^line 1: not valid YAML: /],
    [withCaches(MAX_CACHES + 2), /^line 50008: the file has more than 50000 caches/],
  ];
  for (const [text, message] of cases)
    it(message.source, () => {
      const problems = problemsOf(text.replaceAll('\n', '\r\n'));
      assert.equal(problems.length, 1, problems.join('\n'));
      assert.match(problems[0] ?? '', message);
      assert.doesNotMatch(problems[0] ?? '', /secret/);
    });

  it('if it names another CDN than the configured one', () => {
    assert.deepEqual(problemsOf(EXAMPLE, { ...OPTIONS, configuredCdn: 'other' }), [
      'line 1: name is "my-cdn": must be "other", the configured CDN',
    ]);
  });

  it('with at most ten problems', () => {
    assert.equal(problemsOf(withCaches(100).replaceAll('ip:', 'id:')).length, 10);
  });

  it('or is accepted by the decoder, whatever is changed in it', () => {
    const piece = fc.constantFrom('', ...': ,{}[]&*!|>"\'#-\n\t0a', '<<: ', '? ', '__proto__', '---\n');
    const changes = fc.array(fc.tuple(fc.nat(EXAMPLE.length), fc.nat(12), piece), { maxLength: 3 });
    fc.assert(
      fc.property(changes, (some) => {
        const text = some.reduce(
          (now, [at, length, put]) => now.slice(0, at) + put + now.slice(at + length),
          EXAMPLE,
        );
        const problems = problemsOf(text);
        if (problems.length === 0) configOf(text);
        for (const problem of problems) assert.match(problem, /^line \d+: /);
      }),
      { seed: 68, numRuns: 2000 },
    );
  });
});
