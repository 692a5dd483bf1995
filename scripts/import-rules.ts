/** The import rules that `biome.json` cannot hold; see docs/internals/decisions/0004-import-rules-are-a-test.md. */
import { isBuiltin } from 'node:module';
import path from 'node:path';
import { type ESTree, parseSync } from 'rolldown/utils';

/** The text of all modules, keyed by their path in the project. */
export type Modules = ReadonlyMap<string, string>;

/**
 * The subfolders of each folder of the product, from the bottom up. Each may import only those of earlier layers, so no
 * two import each other. Names in one string share a layer, and `.` stands for the folder's own files.
 */
const layers: Readonly<Record<string, readonly string[]>> = {
  common: ['.', 'http json', 'kube traffic-ops', 'snapshot', 'assignment', 'sites'],
  'common/snapshot': ['.', 'cdn-file guards', 'feed'],
  monitor: [
    'config',
    'parse',
    'health',
    'api log',
    'peers stats',
    'poll',
    'pipeline',
    'fleet',
    'history planning ui',
    'serve',
    'commands',
    '.',
  ],
  'monitor/commands': ['check compare status'],
  'monitor/fleet': [
    'assignment verdicts',
    'links',
    'compat values',
    'reports',
    'ownership peering',
    'sites statistics',
    'plans',
    'snapshot-sync',
    '.',
  ],
  'monitor/history': ['.', 'causes', 'moment recording'],
  'monitor/pipeline': ['names', '.'],
  'monitor/serve': ['http', 'statistics', '.', 'metrics web-ui', 'fleet', 'routing'],
  'monitor/stats': ['history', '.'],
  'monitor/ui': ['page', '.'],
  operator: ['api leases planning', 'kube resources', 'config', 'reconcile', 'release serve', '.'],
  'operator/api': ['.', 'v1alpha1'],
  'operator/reconcile': ['.', 'rollout', 'group', 'status'],
  sim: ['.', 'router sites', 'demo'],
};

/** Entry points that must stay in a bottom layer. They count as the top one. */
const entryPoints: readonly string[] = ['sim/demo.ts', 'sim/index.ts'];

/** Earlier layers that a folder must not import either, because data flows the other way or does not concern it. */
const mayNotImport: Readonly<Record<string, readonly string[]>> = {
  'monitor/poll': ['health', 'peers', 'stats'],
  'monitor/history': ['poll', 'pipeline'],
};

/** Packages that only some folders may load. */
const packagesOnlyIn: Readonly<Record<string, readonly string[]>> = {
  // It needs 60 MB of memory in every process.
  '@kubernetes/client-node': ['operator', 'e2e'],
  // Deadlines and retries are written once, in `HttpClient`.
  undici: ['common/http', 'e2e', 'bench'],
};

/** Folders that do no I/O and read no clock, and use nothing that does: time is an argument. */
const pureFolders: readonly string[] = [
  'monitor/parse',
  'monitor/health',
  'monitor/peers',
  'monitor/fleet/ownership',
  'monitor/fleet/verdicts',
  'monitor/stats',
  'monitor/history',
  'monitor/api',
  'monitor/planning',
  'monitor/fleet/reports',
  'common/assignment',
  'common/sites',
  'operator/planning',
  'operator/resources',
];

/** The one subfolder of these that does I/O. */
const impureFolder = 'monitor/history/recording';

/** Single files with the same rule. */
const pureFiles: readonly string[] = [
  'monitor/fleet/assignment/offers.ts',
  'monitor/fleet/compat/older-verdicts.ts',
  'monitor/fleet/links/certificate.ts',
  'monitor/fleet/statistics/statistics-format.ts',
];

/** The web UI, and the only folder that its browser can load. */
const [uiFolder, pageFolder] = ['monitor/ui', 'monitor/ui/page'];

/** Returns the files and folders that a rule names but that do not exist. Such a rule would check nothing. */
export function findMissingPaths(files: readonly string[]): string[] {
  const folders = new Set([
    ...Object.entries(mayNotImport).flatMap(([stage, others]) => [
      stage,
      ...others.map((name) => `monitor/${name}`),
    ]),
    ...Object.values(packagesOnlyIn).flat(),
    ...Object.entries(layers).flatMap(([parent, names]) =>
      names
        .join(' ')
        .split(' ')
        .map((name) => path.posix.join(parent, name)),
    ),
    ...pureFolders,
    impureFolder,
    pageFolder,
  ]);
  return [
    ...[...folders].filter((folder) => !files.some((file) => file.startsWith(`${folder}/`))),
    ...[...pureFiles, ...entryPoints].filter((file) => !files.includes(file)),
  ];
}

/** Node's own modules that do neither I/O nor read a clock. */
const pureBuiltins: ReadonlySet<string> = new Set([
  'assert',
  'buffer',
  'crypto',
  'net',
  'string_decoder',
  'url',
  'util',
]);

const purePackages: ReadonlySet<string> = new Set(['re2js']);

/** Calls that read a clock, wait, do I/O or return random values. */
const impureCall =
  /^(Date|Date\.now|performance\..*|process\.hrtime.*|set(Timeout|Interval|Immediate)|fetch|Math\.random|(\w+\.)?random(UUID|Bytes|Int))$/;

interface ParsedModule {
  /** `target` is the imported file, or the name of a package or of one of Node's own modules. */
  readonly imports: readonly { readonly target: string; readonly typeOnly: boolean }[];
  readonly impureCalls: readonly string[];
}

function parseModule(file: string, text: string): ParsedModule {
  const imports: { target: string; typeOnly: boolean }[] = [];
  const impureCalls: string[] = [];
  const visit = (node: ESTree.Node): void => {
    if ('source' in node && node.source?.type === 'Literal') {
      const name = String(node.source.value);
      const kind = 'importKind' in node ? node.importKind : 'exportKind' in node ? node.exportKind : 'value';
      const target = name.startsWith('.') ? path.posix.join(path.posix.dirname(file), name) : name;
      imports.push({ target, typeOnly: kind === 'type' || node.type === 'TSImportType' });
    }
    // `Date.now` and `Math.random` count even without a call; `new Date(time)` reads no clock.
    const isCall =
      node.type === 'CallExpression' || (node.type === 'NewExpression' && node.arguments.length === 0);
    const used = isCall ? node.callee : node.type === 'MemberExpression' ? node : null;
    const name = used === null ? '' : text.slice(used.start, used.end);
    if (impureCall.test(name) && !impureCalls.includes(name)) impureCalls.push(name);
    for (const child of Object.values(node).flat()) if (typeof child?.type === 'string') visit(child);
  };
  visit(parseSync(file, text).program);
  return { imports, impureCalls };
}

/** Keyed by each folder around a file: the subfolder that has the file, and its layer, or -1 if it has none. */
type Layers = ReadonlyMap<string, { readonly name: string; readonly index: number }>;

function layersOf(file: string): Layers {
  const folders = file.split('/').slice(0, -1);
  if (layers[folders[0] ?? ''] === undefined) return new Map();
  if (entryPoints.includes(file)) return new Map([[folders.join('/'), { name: 'entry', index: Infinity }]]);
  return new Map(
    folders.map((_, depth) => {
      const parent = folders.slice(0, depth + 1).join('/');
      const name = folders[depth + 1] ?? '.';
      const index = (layers[parent] ?? ['.']).findIndex((layer) => layer.split(' ').includes(name));
      return [parent, { name, index }];
    }),
  );
}

const isBelow = (target: Layers, own: Layers): boolean =>
  [...own].every(([parent, { name, index }]) => {
    const other = target.get(parent);
    return other === undefined || other.name === name || other.index < index;
  });

/** Returns one line for each violation. Tests and test helpers may import anything. */
export function findBreaches(modules: Modules): string[] {
  const checked = [...modules].filter(([file]) => !/\.i?test\.ts$|(^|\/)testing\//.test(file));
  const parsed = new Map(checked.map(([file, text]) => [file, parseModule(file, text)]));
  const breaches: string[] = [];
  for (const [file, { imports }] of parsed) {
    const isIn = (folder: string): boolean => file.startsWith(`${folder}/`);
    const stage = file.split('/').slice(0, 2).join('/');
    const own = layersOf(file);
    if ([...own.values()].some(({ index }) => index < 0))
      breaches.push(`${file} is in no layer: add its folder to scripts/import-rules.ts`);
    for (const { target, typeOnly } of imports) {
      const folders = packagesOnlyIn[target];
      if (folders !== undefined && !typeOnly && !folders.some(isIn))
        breaches.push(`${file} imports ${target}: only ${folders.join(' and ')} may load it`);
      if (
        !isBelow(layersOf(target), own) ||
        mayNotImport[stage]?.some((one) => target.startsWith(`monitor/${one}/`))
      )
        breaches.push(`${file} imports ${target}, which is not in a layer that it may use`);
      if (isIn(uiFolder) && !typeOnly && !target.startsWith(`${pageFolder}/`))
        breaches.push(`${file} imports ${target}: the browser can load only ${pageFolder}; use import type`);
    }
    if (pureFiles.includes(file) || (pureFolders.some(isIn) && !isIn(impureFolder)))
      breaches.push(...findImpurities(file, parsed));
  }
  return breaches;
}

/** Finds I/O and clocks in a pure module, and in the modules that it needs at run time. */
function findImpurities(start: string, parsed: ReadonlyMap<string, ParsedModule>): string[] {
  const breaches: string[] = [];
  const seen = new Set<string>([start]);
  const chains: string[][] = [[start]];
  for (let chain = chains.shift(); chain !== undefined; chain = chains.shift()) {
    const file = chain.at(-1) ?? start;
    const module = parsed.get(file);
    if (module === undefined) continue;
    const trail = chain.join(' → ');
    for (const name of module.impureCalls) breaches.push(`${trail} uses ${name}: ${start} has to be pure`);
    for (const { target, typeOnly } of module.imports) {
      if (typeOnly) continue;
      if (!parsed.has(target)) {
        if (isImpure(target)) breaches.push(`${trail} imports ${target}: ${start} has to be pure`);
      } else if (!seen.has(target)) {
        seen.add(target);
        chains.push([...chain, target]);
      }
    }
  }
  return breaches;
}

/** Other packages may do I/O, so pure folders may use only packages that are known to be pure. */
function isImpure(specifier: string): boolean {
  if (purePackages.has(specifier)) return false;
  return !isBuiltin(specifier) || !pureBuiltins.has(specifier.replace(/^node:/, ''));
}
