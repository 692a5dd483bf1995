import { setFlagsFromString } from 'node:v8';
import { allowFarAddresses } from '../common/http/connections.ts';
import { messageOf, stackOf } from '../common/log.ts';
import { handleHelpAndVersion, type Program, readBuildInfo, startedAs } from '../common/program-info.ts';
import { jsonLog } from './config/log.ts';
import type { OperatorSettings } from './config/settings.ts';

const OPERATOR: Program = {
  command: 'traffic-monitor-operator',
  module: 'operator/main',
  help: (command) => `usage: ${command}

Runs groups of Traffic Monitors in Kubernetes and divides the caches of a CDN among them. Install it with the Helm
chart: docs/get-started/install-with-helm.md. It takes no arguments, only environment variables:

  POD_NAME             name of this pod, its identity in leader elections; required
  MONITOR_IMAGE        image of the monitors; required
  NAMESPACE            namespace to work in (default: that of the pod, or of the kubeconfig)
  CDN                  manage only the groups of this CDN (default: all in the namespace)
  TRAFFIC_OPS_URL      URL of Traffic Ops, for groups that set none
  CDN_CONFIG_MAP       ConfigMap with a CDN file, instead of TRAFFIC_OPS_URL
  TRAFFIC_OPS_SECRET   Secret with its username and password (default traffic-ops)
  KUBECONFIG           path of a kubeconfig file, if this does not run in a pod
  LISTEN               address for health checks and metrics (default :8081)
  LOG_LEVEL            error, warning, info or debug (default info)

  --help, -h           show this text
  --version            show the version

The other variables are in docs/reference/operator.md.
The folder docs/ is part of the sources and of the npm package.`,
};

// Without a listener, this signal opens Node's debugger.
process.on('SIGUSR1', () => {});

function startLine(
  version: string,
  { namespace, cdn, identity, trafficOps, listen }: OperatorSettings,
): string {
  const scope = `namespace ${namespace}${cdn === null ? '' : `, CDN ${cdn}`}`;
  const { url, cdnConfigMap } = trafficOps;
  const ops = url === '' ? 'Traffic Ops set by each group' : `Traffic Ops ${url}`;
  const source = cdnConfigMap === undefined ? ops : `CDN file in ConfigMap ${cdnConfigMap}`;
  return `starting operator ${version}, ${scope}, identity ${identity}, ${source}, metrics on port ${listen.port}`;
}

async function main(args: readonly string[]): Promise<void> {
  if (handleHelpAndVersion(OPERATOR, args)) return;
  if (args.length > 0)
    throw new Error(`unknown argument ${args[0]}; usage: ${startedAs(OPERATOR)}, without arguments`);
  // By default, V8's young generation grows to 100 MB and stays that large.
  setFlagsFromString('--semi-space-growth-factor=1');
  // These load the Kubernetes client and typebox, which takes a second.
  const { findCluster } = await import('./kube/kube-config.ts');
  const { Operator } = await import('./operator.ts');
  const { readSettings } = await import('./config/settings.ts');
  allowFarAddresses();
  const { version } = readBuildInfo();
  const cluster = await findCluster(process.env);
  const settings = readSettings({ NAMESPACE: cluster.namespace, ...process.env });
  const log = jsonLog({ level: settings.logLevel, write: (line) => process.stdout.write(`${line}\n`) });
  const { credentials } = cluster;
  const operator = new Operator({
    settings,
    credentials,
    userAgent: `traffic-monitor-operator/${version}`,
    log,
    // Another operator may be leading now, so this one's state is outdated. Kubernetes restarts it as a
    // standby.
    onLost: (reason) => {
      log.error(`leadership lost: ${reason}; exiting, to restart as a standby`);
      process.exit(1);
    },
  });
  process.on('unhandledRejection', (reason) => log.error(`a bug in the operator: ${stackOf(reason)}`));
  process.on('uncaughtException', (error) => log.error(`a bug in the operator: ${stackOf(error)}`));
  let isStopping = false;
  const stop = async (): Promise<void> => {
    // A second signal means: do not wait.
    if (isStopping) process.exit(1);
    isStopping = true;
    await operator.stop();
    process.exit(0);
  };
  process.on('SIGTERM', () => void stop());
  process.on('SIGINT', () => void stop());
  log.info(startLine(version, settings));
  await operator.start();
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`Error starting operator: ${messageOf(error)}`);
  process.exit(1);
}
