import { CONFIG_MAPS, type ConfigMap } from './objects.ts';
import { Reflector, type ReflectorOptions, type ReflectorTiming } from './reflector.ts';

export interface ConfigMapWatchOptions
  extends Pick<ReflectorOptions<ConfigMap>, 'api' | 'onChange' | 'log' | 'timing' | 'clock'> {
  readonly namespace: string;
  readonly name: string;
}

/**
 * A ConfigMap rarely changes, so its watch is mostly silent. Short watches detect a dead connection within
 * a minute, and a short backoff picks up changes soon after an outage.
 */
const TIMING: Partial<ReflectorTiming> = { watchSeconds: 25, idleMs: 60_000, backoffMaxMs: 5000 };

/** Returns a reflector for one ConfigMap. It selects by name, because a monitor may read no others. */
export const watchConfigMap = ({
  namespace,
  name,
  timing,
  ...options
}: ConfigMapWatchOptions): Reflector<ConfigMap> =>
  new Reflector<ConfigMap>({
    ...options,
    resource: CONFIG_MAPS,
    selection: { namespace, fieldSelector: `metadata.name=${name}` },
    timing: { ...TIMING, ...timing },
  });
