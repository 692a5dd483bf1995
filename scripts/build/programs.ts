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

/**
 * Returns the launcher of a command. Old Node.js versions must be able to parse it and print the error.
 * @param needed the oldest supported Node.js, as `major.minor`
 */
export function commandFile(name: string, program: ProgramName, needed: string): string {
  const [major, minor] = needed.split('.');
  return `#!/usr/bin/env node
const [major, minor] = process.versions.node.split('.').map(Number);
if (major < ${major} || (major === ${major} && minor < ${minor})) {
  console.error(\`${name} needs Node.js ${needed} or later; \${process.execPath} is \${process.version}\`);
  process.exit(1);
}
await import('./${program}.js');
`;
}
