/** The import rules that `biome.json` cannot hold; see docs/decisions/0004-import-rules-are-a-test.md. */
import { isBuiltin } from 'node:module';
import path from 'node:path';
import { type ESTree, parseSync } from 'rolldown/utils';

/** The text of all modules, keyed by their path in the project. */
export type Modules = ReadonlyMap<string, string>;

/** Commands that only the monitor's entry points load. */
const commands = ['commands'];

/** The stages that no earlier stage may import. The plain monitor can be read without `distributed`. */
const lastStages = ['pipeline', 'fleet', 'serve', 'ui', ...commands];

/** The monitor's folders, each with the later stages that it must not import. */
const mayNotImport: Readonly<Record<string, readonly string[]>> = {
  'monitor/config': ['poll', 'parse', 'health', 'peers', 'stats', ...lastStages],
  'monitor/poll': ['health', 'peers', 'stats', ...lastStages],
  'monitor/parse': ['poll', 'health', 'peers', 'stats', ...lastStages],
  'monitor/health': ['poll', 'peers', ...lastStages],
  'monitor/stats': ['poll', 'peers', ...lastStages],
  'monitor/peers': ['poll', ...lastStages],
  'monitor/pipeline': ['fleet', 'serve', 'ui', ...commands],
  'monitor/fleet': ['serve', 'ui', ...commands],
  'monitor/serve': commands,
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
  'monitor/history/causes',
  'common/assignment',
  'common/sites',
  'operator/planning',
  'operator/resources',
];

/** Single files with the same rule. */
const pureFiles: readonly string[] = [
  'monitor/plan.ts',
  'monitor/fleet/assignment/offers.ts',
  'monitor/fleet/compat/opinion-format.ts',
  'monitor/fleet/links/certificate.ts',
  'monitor/fleet/links/site-names.ts',
  'monitor/fleet/statistics/statistics-format.ts',
];

/** The web UI, and the only folder that its browser can load. */
const [uiFolder, pageFolder] = ['monitor/ui', 'monitor/ui/page'];

/** Returns the files and folders that a rule names but that do not exist. Such a rule would check nothing. */
export function findMissingPaths(files: readonly string[]): string[] {
  const folders = new Set([
    ...Object.entries(mayNotImport).flatMap(([stage, later]) => [
      stage,
      ...later.map((name) => `monitor/${name}`),
    ]),
    ...Object.values(packagesOnlyIn).flat(),
    ...pureFolders,
    pageFolder,
  ]);
  return [
    ...[...folders].filter((folder) => !files.some((file) => file.startsWith(`${folder}/`))),
    ...pureFiles.filter((file) => !files.includes(file)),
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

/** Returns one line for each violation. Tests and test helpers may import anything. */
export function findBreaches(modules: Modules): string[] {
  const checked = [...modules].filter(([file]) => !/\.i?test\.ts$|(^|\/)testing\//.test(file));
  const parsed = new Map(checked.map(([file, text]) => [file, parseModule(file, text)]));
  const breaches: string[] = [];
  for (const [file, { imports }] of parsed) {
    const isIn = (folder: string): boolean => file.startsWith(`${folder}/`);
    const stage = file.split('/').slice(0, 2).join('/');
    for (const { target, typeOnly } of imports) {
      const folders = packagesOnlyIn[target];
      if (folders !== undefined && !typeOnly && !folders.some(isIn))
        breaches.push(`${file} imports ${target}: only ${folders.join(' and ')} may load it`);
      if (mayNotImport[stage]?.some((later) => target.startsWith(`monitor/${later}/`)))
        breaches.push(`${file} imports ${target}, which belongs to a later stage`);
      if (isIn(uiFolder) && !typeOnly && !target.startsWith(`${pageFolder}/`))
        breaches.push(`${file} imports ${target}: the browser can load only ${pageFolder}; use import type`);
    }
    if (pureFiles.includes(file) || pureFolders.some(isIn)) breaches.push(...findImpurities(file, parsed));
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
