const { KUBECONFIG = '' } = process.env;

/** The kubeconfig of an external cluster, or null if the tests start a local one. */
export const foundCluster: string | null = KUBECONFIG === '' ? null : KUBECONFIG;

/** On an external cluster, prints and returns the reason to skip a test. Otherwise returns false. */
export function spared(what: string): string | false {
  if (foundCluster === null) return false;
  const reason = `not done to a cluster that KUBECONFIG names (${foundCluster})`;
  console.log(`SKIPPED: ${what}: ${reason}`);
  return reason;
}
