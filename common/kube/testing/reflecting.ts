import type { TestContext } from 'node:test';
import { until } from '../../testing/waiting.ts';
import { CONFIG_MAPS, type ConfigMap } from '../objects.ts';
import { Reflector, type ReflectorOptions } from '../reflector.ts';
import type { Change } from '../store.ts';
import type { FakeApiServer } from './fake-api-server.ts';
import { fakeApi, NAMESPACE, recordingLog } from './harness.ts';

/** Timing for tests: short pauses after failures. */
export const QUICK = { backoffFirstMs: 2, backoffMaxMs: 20, idleMs: 10_000 };

/** A reflector of ConfigMaps, its server, and what it has reported. */
export interface Seen {
  readonly server: FakeApiServer;
  readonly reflector: Reflector<ConfigMap>;
  /** Each change as type, name and value: `added a 1`. */
  readonly changes: string[];
  readonly log: ReturnType<typeof recordingLog>;
}

/** Creates a reflector without starting it. */
export async function reflecting(
  t: TestContext,
  changed: Partial<ReflectorOptions<ConfigMap>> = {},
): Promise<Seen> {
  const { server, api } = await fakeApi(t);
  const changes: string[] = [];
  const log = recordingLog();
  const reflector = new Reflector<ConfigMap>({
    api,
    resource: CONFIG_MAPS,
    selection: { namespace: NAMESPACE },
    onChange: (change) => void changes.push(formatChange(change)),
    log,
    timing: QUICK,
    ...changed,
  });
  t.after(() => reflector.stop());
  return { server, reflector, changes, log };
}

/** Formats a change as `added a 1`. */
export const formatChange = ({ type, object }: Change<ConfigMap>): string =>
  `${type} ${object.metadata.name} ${object.data?.['value']}`;

/** Starts the reflector, and waits until it is synced and watching. */
export async function settled({ server, reflector }: Seen): Promise<void> {
  reflector.start();
  await reflector.synced;
  await until('a watch', () => server.watches === 1);
}
