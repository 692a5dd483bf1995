const { KUBECONFIG = '' } = process.env;

/** The kubeconfig of an external cluster, or null if the tests start a local one. */
export const foundCluster: string | null = KUBECONFIG === '' ? null : KUBECONFIG;

/** On an external cluster, prints and returns the reason to skip a test. Otherwise returns false. */
export function skipIfExternal(what: string): string | false {
  if (foundCluster === null) return false;
  const reason = `not run on an external cluster (${foundCluster})`;
  console.log(`SKIPPED: ${what}: ${reason}`);
  return reason;
}

/** Settings for tests on an external cluster. */
export interface FoundSettings {
  /** One or more files, as in Kubernetes' own clients. */
  readonly kubeconfig: string;
  readonly image: string;
  /** A Docker config file with registry credentials, or null if none are needed. */
  readonly pullConfig: string | null;
  /** Another build of the image to upgrade to, if there is one. */
  readonly nextImage: string | null;
  /** The address at which pods reach this host, or null to detect it. */
  readonly hostAddress: string | null;
}

const example = 'registry.example.net/traffic-monitor-operator:e2e';

/** Reads the settings from the environment. Throws with instructions if one is missing. */
export function foundSettings(environment: Readonly<Record<string, string | undefined>>): FoundSettings {
  const { KUBECONFIG = '', E2E_IMAGE = '' } = environment;
  const optional = (name: string): string | null => environment[name] || null;
  if (KUBECONFIG === '') throw new Error('KUBECONFIG is not set');
  if (E2E_IMAGE === '')
    throw new Error(
      [
        `KUBECONFIG names a cluster (${KUBECONFIG}), so the tests run there. ` +
          'E2E_IMAGE has to name their image, in a registry that its nodes pull from:',
        `  docker build -t ${example} .  &&  docker push ${example}`,
        `  (or: buildah build -t ${example} .  &&  buildah push ${example})`,
        `  E2E_IMAGE=${example} npm run e2e`,
        'Without KUBECONFIG, the tests start three nodes on this machine.',
      ].join('\n'),
    );
  return {
    kubeconfig: KUBECONFIG,
    image: E2E_IMAGE,
    pullConfig: optional('E2E_PULL_CONFIG'),
    nextImage: optional('E2E_NEXT_IMAGE'),
    hostAddress: optional('E2E_HOST_ADDRESS'),
  };
}
