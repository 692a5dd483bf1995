import { allCommands, type DocumentCommand, singleCommands } from './document-commands.ts';

/** Commands that one test runs. */
interface Selection {
  readonly form: DocumentCommand['form'];
  /** The documents to take commands from, in this order, or null for all documents. */
  readonly documents: readonly string[] | null;
  /** Matches the start of the commands. */
  readonly programs: RegExp;
  /** Returns true for the headings to take commands from. By default, all. */
  readonly titles?: (title: string) => boolean;
}

/** These sections of docs/get-started/install-with-helm.md replace all monitors, so they get a release of their own. */
const isAboutSites = (title: string): boolean =>
  ['Issue certificates', 'Make the first cluster a site'].includes(title);

/**
 * The commands to run, keyed by test file. Patterns select them, so a new command in a document is run
 * automatically.
 */
const selections = {
  'e2e/chart/documents.itest.ts': {
    form: 'block',
    documents: [
      'docs/get-started/install-with-helm.md',
      'docs/operations/upgrade-in-kubernetes.md',
      'docs/guides/traffic-router.md',
      'docs/guides/migrate-from-go.md',
      'docs/operations/security.md',
      'docs/operations/troubleshooting.md',
    ],
    programs: /^(?!(rpm|systemctl|systemd-run|traffic-monitor-compare|helm template) )/,
    titles: (title) => !isAboutSites(title),
  },
  'e2e/chart/sites.itest.ts': {
    form: 'block',
    documents: ['docs/get-started/install-with-helm.md'],
    programs: /^/,
    titles: isAboutSites,
  },
  'e2e/chart/administrator.itest.ts': {
    form: 'block',
    documents: ['docs/get-started/install-with-helm.md'],
    programs: /^helm template /,
  },
  'e2e/chart/kubectl.itest.ts': {
    form: 'block',
    documents: ['docs/get-started/install-with-kubectl.md'],
    programs: /^(?!kubectl exec )/,
  },
  'e2e/cluster/smoke.itest.ts': {
    form: 'block',
    documents: ['docs/operations/status-command.md', 'docs/get-started/install-with-kubectl.md'],
    programs: /^kubectl exec /,
  },
  'e2e/chart/quick-start.itest.ts': {
    form: 'block',
    documents: ['README.md', 'helm/traffic-monitor/README.md', 'docs/guides/cdn-file.md'],
    programs: /^(kubectl|helm) /,
  },
  'e2e/documents/programs.itest.ts': {
    form: 'block',
    documents: [
      'sim/README.md',
      'README.md',
      'docs/reference/configuration.md',
      'docs/operations/web-ui.md',
      'docs/operations/status-command.md',
    ],
    programs: /^(node_modules\/\.bin\/node|curl|(traffic-monitor|npm start --silent --) status) /,
  },
  'e2e/documents/tutorial.itest.ts': {
    form: 'block',
    documents: ['docs/get-started/tutorial.md'],
    programs: /^(?!sudo apt-get |npm ci$)/,
  },
  'e2e/monitor/cdn-file.itest.ts': {
    form: 'block',
    documents: ['README.md', 'docs/guides/cdn-file.md'],
    programs: /^npm start /,
  },
  'e2e/other-caches/dns-and-prometheus.itest.ts': {
    form: 'block',
    documents: ['docs/guides/cdn-file.md'],
    programs: /^traffic-monitor /,
  },
  'e2e/packages/rpm.itest.ts': {
    form: 'block',
    documents: ['docs/guides/migrate-from-go.md', 'docs/get-started/install-on-a-server.md'],
    programs: /^(rpm|systemctl|systemd-run|traffic-monitor-compare) /,
  },
  'e2e/packages/deb.itest.ts': {
    form: 'block',
    documents: ['docs/get-started/install-on-a-server.md'],
    programs: /^dpkg /,
  },
  'e2e/packages/production.itest.ts': {
    form: 'block',
    documents: ['docs/guides/cdn-file-in-production.md'],
    programs: /^/,
  },
  'scripts/image-files.itest.ts': {
    form: 'block',
    documents: ['docs/get-started/build-the-image.md'],
    programs: /^sudo install /,
  },
  'e2e/cluster/faults.itest.ts': {
    form: 'inline',
    documents: null,
    programs: /^(?!kubectl describe certificate$)(kubectl|helm|curl) /,
  },
} as const satisfies Readonly<Record<string, Selection>>;

export type Runner = keyof typeof selections;

export const runners = Object.keys(selections) as readonly Runner[];

/** Returns the commands that a test must run, in order and without duplicates. */
export function commandsOf(runner: Runner): readonly DocumentCommand[] {
  const { form, documents, programs, titles = () => true }: Selection = selections[runner];
  const all = allCommands().filter(
    (one) => one.form === form && programs.test(one.text) && titles(one.title),
  );
  const ordered = documents?.flatMap((document) => all.filter((one) => one.document === document)) ?? all;
  const seen = new Set<string>();
  return ordered.filter(({ text }) => {
    const fresh = singleCommands(text).filter((one) => !seen.has(one));
    for (const one of fresh) seen.add(one);
    return fresh.length > 0;
  });
}

/**
 * The reasons why no test runs a command, keyed by its prefix. `npm run` needs none: its scripts only
 * have to exist.
 */
export const notRun: Readonly<Record<string, string>> = {
  'npm ci': 'CI runs it before any test',
  'sudo apt-get install': 'would change this machine; npm run setup installs the same packages',
  'npm test': 'would run this test recursively',
  'npm pack': 'e2e/npm runs it in a copy of the project',
  'npm install --global': 'would change this machine; e2e/npm installs the package into a folder',
  'docker build --tag': 'needs a registry for its base images; e2e/cluster builds the same Dockerfile',
  'docker push': 'needs a registry',
  'docker buildx': 'needs a registry, and other CPU architectures',
  'kubectl describe certificate': 'needs cert-manager, which the test cluster does not have',
};
