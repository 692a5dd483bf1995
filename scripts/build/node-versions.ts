import { readProjectFile } from '../project-files.ts';

const range: string = JSON.parse(readProjectFile('package.json')).engines.node;
const [, major] = /^>=(\d+)$/.exec(range) ?? [];
if (major === undefined) throw new Error(`engines.node in package.json is "${range}": it must be >=MAJOR`);

/** The oldest major version of Node.js that the programs run on. */
export const oldestNodeMajor = Number(major);

/** The supported versions in words, for messages. */
export const supportedNodes = `Node.js ${oldestNodeMajor} or later`;
