import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { SettingsError } from './read-keys.ts';
import { readSettings, readStartSettings } from './read-settings.ts';

const url = 'https://to.example.net';

describe('reading both files', () => {
  const dir = testFolder({ after });

  const write = async (name: string, text: string): Promise<string> => {
    await writeFile(join(dir, name), text);
    return join(dir, name);
  };

  test('gives one frozen object, with the unknown keys of each file', async () => {
    const config = await write('tm.cfg', '{"max_events": 7, "nonsense": 1}');
    const opsCfg = await write('to.cfg', '{"cdnName": "cdn1", "url": "https://to"}');
    const settings = await readSettings({ config, opsCfg });
    assert.equal(settings.monitor.maxEvents, 7);
    assert.equal(settings.ops.cdnName, 'cdn1');
    assert.deepEqual(settings.monitor.unknownKeys, ['nonsense']);
    assert.ok(Object.isFrozen(settings));
  });

  const environments: [environment: Record<string, string>, username: string, password: string][] = [
    [{}, 'file', 'of the file'],
    [{ TRAFFIC_OPS_USERNAME: 'me', TRAFFIC_OPS_PASSWORD: 'secret' }, 'me', 'secret'],
    [{ TRAFFIC_OPS_USERNAME: '', TRAFFIC_OPS_PASSWORD: 'secret' }, 'file', 'secret'],
  ];
  for (const [environment, username, password] of environments) {
    test(`prefers the credentials in the environment ${JSON.stringify(environment)}`, async () => {
      const config = await write('tm.cfg', '{}');
      const opsCfg = await write(
        'to.cfg',
        JSON.stringify({ url, username: 'file', password: 'of the file' }),
      );
      const { ops } = await readSettings({ config, opsCfg }, environment);
      assert.deepEqual([ops.username, ops.password], [username, password]);
      assert.ok(Object.isFrozen(ops));
    });
  }

  test('prefers the credentials in files, without their line ends', async () => {
    const config = await write('tm.cfg', '{}');
    const opsCfg = await write('to.cfg', JSON.stringify({ url, username: 'me', credentialsDir: dir }));
    await write('password', ' in a file \r\n');
    await write('ca.crt', '');
    const { ops } = await readSettings({ config, opsCfg }, { TRAFFIC_OPS_PASSWORD: 'secret' });
    assert.deepEqual([ops.username, ops.password, ops.ca], ['me', ' in a file ', undefined]);
  });

  test('fails if a credential in a file is not UTF-8', async () => {
    const secrets = join(dir, 'secrets');
    await mkdir(secrets);
    await writeFile(join(secrets, 'password'), Buffer.from('pässword', 'latin1'));
    const config = await write('tm.cfg', '{}');
    const opsCfg = await write('to.cfg', JSON.stringify({ url, credentialsDir: secrets }));
    await assert.rejects(
      readSettings({ config, opsCfg }),
      /secrets\/password is not UTF-8: save it as UTF-8/,
    );
  });

  test('works if text that is not used, or not needed, is in Latin-1', async () => {
    const secrets = join(dir, 'authority');
    await mkdir(secrets);
    await writeFile(join(secrets, 'ca.crt'), Buffer.from('Prüfstelle', 'latin1'));
    const config = await write('tm.cfg', '{}');
    const opsCfg = await write('to.cfg', '');
    const text = JSON.stringify({ url, credentialsDir: secrets, password: 'pässword' });
    await writeFile(opsCfg, Buffer.from(text, 'latin1'));
    const { ops } = await readSettings({ config, opsCfg }, { TRAFFIC_OPS_PASSWORD: 'secret' });
    assert.deepEqual([ops.password, ops.garbledKeys], ['secret', ['password']]);
  });

  test('fails if they are swapped', async () => {
    const config = await write('tm.cfg', '{"max_events": 200}');
    const opsCfg = await write('to.cfg', JSON.stringify({ url, username: 'tm' }));
    await assert.rejects(readSettings({ config: opsCfg, opsCfg: config }), {
      name: 'SettingsError',
      message: `${opsCfg}: it has only keys of traffic_ops.cfg: are the files of --opsCfg and --config swapped?; correct the file`,
    });
  });

  test('accepts one file for both', async () => {
    const file = await write('to.cfg', JSON.stringify({ url, username: 'tm' }));
    const { monitor, ops } = await readSettings({ config: file, opsCfg: file });
    assert.deepEqual([monitor.unknownKeys, ops.username], [['url', 'username'], 'tm']);
  });

  describe('without a url', () => {
    const refusal = async (ops: object): Promise<string> => {
      const config = await write('tm.cfg', '{}');
      const opsCfg = await write('to.cfg', JSON.stringify(ops));
      try {
        await readStartSettings({ config, opsCfg });
      } catch (error) {
        assert.ok(error instanceof SettingsError);
        assert.equal(error.file, opsCfg);
        return error.problems.join('; ');
      }
      return assert.fail('not refused');
    };
    const missing =
      '"url" is missing or empty: must be the URL of Traffic Ops, e.g. "https://to.example.net"';

    test('is refused, because the monitor would never get a snapshot', async () => {
      assert.equal(await refusal({ cdnName: 'cdn1' }), missing);
      assert.equal(await refusal({ url: '' }), missing);
    });

    test('names the misspelt key', async () => {
      assert.equal(await refusal({ uri: url }), `${missing}; the key "uri" is unknown: did you mean "url"?`);
    });

    test('can start from the backup files of the last run', async () => {
      const opsCfg = await write('to.cfg', '{}');
      const backups = { crconfig_backup_file: opsCfg, tmconfig_backup_file: opsCfg };
      const config = await write('tm.cfg', JSON.stringify(backups));
      assert.equal((await readStartSettings({ config, opsCfg })).ops.url, '');
    });
  });

  test('fails if one of them is wrong, with its path', async () => {
    const config = await write('tm.cfg', '{}');
    const opsCfg = await write('to.cfg', '{');
    await assert.rejects(
      readSettings({ config, opsCfg }),
      (error) => error instanceof SettingsError && error.file === opsCfg,
    );
  });

  test('fails if one cannot be read, saying why', async () => {
    const absent = join(dir, 'absent.cfg');
    await assert.rejects(readSettings({ config: absent, opsCfg: absent }), {
      name: 'SettingsError',
      message: `${absent}: cannot be read: ENOENT: no such file or directory, open '${absent}'; correct the file`,
    });
  });
});
