import { oldestNodeMajor, supportedNodes } from './node-versions.ts';

/** The entry points, as paths without an extension. */
export const programs = [
  'monitor/main',
  'monitor/compare',
  'operator/main',
  'operator/release/main',
  'sim/demo',
  'sim/end-with-parent',
] as const;

/** The entry points of worker threads. Every build has them. */
export const workers = ['common/snapshot/feed/document-worker'] as const;

export type ProgramName = (typeof programs)[number];

/** The entry point of each command. `bin` in `package.json` lists the same commands. */
export const commands = {
  'traffic-monitor': 'monitor/main',
  'traffic-monitor-operator': 'operator/main',
  'traffic-monitor-compare': 'monitor/compare',
  'traffic-monitor-demo': 'sim/demo',
} as const satisfies Readonly<Record<string, ProgramName>>;

/** Returns the launcher of a command. Old Node.js versions must be able to parse it and print the error. */
export function commandFile(name: string, program: ProgramName): string {
  return `#!/usr/bin/env node
if (Number.parseInt(process.versions.node, 10) < ${oldestNodeMajor}) {
  console.error(\`${name} needs ${supportedNodes}; \${process.execPath} is \${process.version}\`);
  process.exit(1);
}
await import('./${program}.js');
`;
}
