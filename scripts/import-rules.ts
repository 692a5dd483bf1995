import { isBuiltin } from 'node:module';
import path from 'node:path';
import { type ModuleImport, type ScannedModule, scanModule } from './module-scanner.ts';

/** The text of all modules, keyed by their path in the project. */
export type Modules = ReadonlyMap<string, string>;

/** The other top-level folders that each one may import. Folders that are not listed may import anything. */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  common: [],
  monitor: ['common'],
  operator: ['common'],
  sim: ['common'],
};

/** The stages that no earlier stage may import. The plain monitor can be read without `distributed`. */
const lastStages = ['intake', 'distributed', 'serve', 'ui'];

/** The monitor's folders, each with the later stages that it must not import. */
const mayNotImport: Readonly<Record<string, readonly string[]>> = {
  'monitor/config': ['poll', 'parse', 'health', 'peers', 'stats', ...lastStages],
  'monitor/poll': ['health', 'peers', 'stats', ...lastStages],
  'monitor/parse': ['poll', 'health', 'peers', 'stats', ...lastStages],
  'monitor/health': ['poll', 'peers', ...lastStages],
  'monitor/stats': ['poll', 'peers', ...lastStages],
  'monitor/peers': ['poll', ...lastStages],
  'monitor/history': ['poll', ...lastStages],
  'monitor/intake': ['distributed', 'serve', 'ui'],
  'monitor/distributed': ['serve', 'ui'],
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
  'monitor/distributed/ownership',
  'monitor/stats',
  'monitor/history',
  'common/assignment',
  'operator/planning',
  'operator/resources',
];

/** Single files with the same rule. */
const pureFiles: readonly string[] = [
  'monitor/plan.ts',
  'monitor/distributed/assignment/offers.ts',
  'monitor/distributed/reachability/isolation-detector.ts',
  'monitor/distributed/reachability/opinion-format.ts',
  'monitor/distributed/statistics-format.ts',
];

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

const impureCode: readonly (readonly [name: string, pattern: RegExp])[] = [
  ['Date.now', /\bDate\s*\.\s*now\b/],
  ['new Date()', /\bnew\s+Date\s*(?:\(\s*\)|(?!\s*\())/],
  ['Date()', /(?<!new\s+)(?<![.\w])Date\s*\(/],
  ['performance', /(?<![.\w])performance\s*\./],
  ['process.hrtime', /\bprocess\s*\.\s*hrtime\b/],
  ['a timer', /(?<![.\w])(?:setTimeout|setInterval|setImmediate)\s*\(/],
  ['Math.random', /\bMath\s*\.\s*random\b/],
  ['crypto.randomUUID', /\brandom(?:UUID|Bytes|Int)\s*\(/],
  ['fetch', /(?<![.\w#])fetch\s*\(/],
];

/** Returns true for tests and test helpers, to which the rules do not apply. */
export function isTest(file: string): boolean {
  return /\.i?test\.ts$/.test(file) || /(^|\/)testing\//.test(file);
}

/** Folders that are not part of the product. */
const usesTestHelp = /^(bench|e2e)\//;

/** Returns one line for each violation of the import rules. */
export function findBreaches(modules: Modules): string[] {
  const scanned = new Map([...modules].map(([file, text]) => [file, scanModule(text)]));
  const breaches: string[] = [];
  for (const [file, { imports }] of scanned) {
    if (isTest(file)) continue;
    for (const one of imports) {
      const target = resolve(file, one);
      if (target === null) {
        const folders = one.typeOnly ? undefined : packagesOnlyIn[one.specifier];
        if (folders !== undefined && !folders.some((folder) => file.startsWith(`${folder}/`)))
          breaches.push(`${file} imports ${one.specifier}: only ${folders.join(' and ')} may load it`);
        continue;
      }
      if (isTest(target) && !usesTestHelp.test(file))
        breaches.push(`${file} imports ${target}, which is only for tests`);
      const rule = brokenRule(file, target, one.typeOnly);
      if (rule !== null) breaches.push(`${file} imports ${target}: ${rule}`);
    }
    if (pureFiles.includes(file) || pureFolders.some((folder) => file.startsWith(`${folder}/`)))
      breaches.push(...findImpurities(file, scanned));
  }
  return [...breaches, ...findCircles(scanned)];
}

/** Returns the imported file, or null for a package or one of Node's own modules. */
function resolve(file: string, { specifier }: ModuleImport): string | null {
  return specifier.startsWith('.') ? path.posix.join(path.posix.dirname(file), specifier) : null;
}

function brokenRule(file: string, target: string, typeOnly: boolean): string | null {
  const [from = '', to = ''] = [file, target].map((name) => name.split('/')[0]);
  const allowed = mayImport[from];
  if (allowed !== undefined && from !== to && !allowed.includes(to)) {
    return `${from}/ may import only ${[...allowed, from].map((folder) => `${folder}/`).join(' and ')}`;
  }
  const stage = file.split('/').slice(0, 2).join('/');
  const next = target.split('/').slice(0, 2).join('/');
  const later = mayNotImport[stage]?.some((name) => next === `monitor/${name}`) ?? false;
  // Every stage may import the types of the settings.
  if (!later || (typeOnly && target === 'monitor/config/settings.ts')) return null;
  return `${stage}/ comes before ${next}/ and may not import it`;
}

/**
 * Finds modules that import each other in a circle, even if only for types. To understand one of them, you
 * have to read them all.
 */
function findCircles(scanned: ReadonlyMap<string, ScannedModule>): string[] {
  const circles: string[] = [];
  const done = new Set<string>();
  const visit = (file: string, chain: readonly string[]): void => {
    const start = chain.indexOf(file);
    if (start >= 0) circles.push(`${[...chain.slice(start), file].join(' → ')} is a circle`);
    if (start >= 0 || done.has(file)) return;
    for (const one of scanned.get(file)?.imports ?? []) {
      const target = resolve(file, one);
      if (target !== null) visit(target, [...chain, file]);
    }
    done.add(file);
  };
  for (const file of scanned.keys()) visit(file, []);
  return circles;
}

/** Finds I/O and clocks in a pure module, and in the modules that it needs at run time. */
function findImpurities(start: string, scanned: ReadonlyMap<string, ScannedModule>): string[] {
  const breaches: string[] = [];
  const seen = new Set<string>([start]);
  const chains: string[][] = [[start]];
  for (let chain = chains.shift(); chain !== undefined; chain = chains.shift()) {
    const file = chain.at(-1) ?? start;
    const module = scanned.get(file);
    if (module === undefined) continue;
    const trail = chain.join(' → ');
    for (const [name, pattern] of impureCode) {
      if (pattern.test(module.code)) breaches.push(`${trail} uses ${name}: ${start} has to be pure`);
    }
    for (const one of module.imports) {
      if (one.typeOnly) continue;
      const target = resolve(file, one);
      if (target === null) {
        if (isImpure(one.specifier))
          breaches.push(`${trail} imports ${one.specifier}: ${start} has to be pure`);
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
