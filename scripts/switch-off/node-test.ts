/** Stands in for `node:test`, and only collects the tests. */
import { mock } from 'node:test';

type Body = (context: object) => unknown;

/** Keyed by the file and the titles. */
export const tests = new Map<string, Body>();

const titles: string[] = [];

export function it(title: string, ...rest: unknown[]): void {
  tests.set([...titles, title].join(' > '), rest.at(-1) as Body);
}

export function describe(title: string, ...rest: unknown[]): void {
  titles.push(title);
  (rest.at(-1) as () => void)();
  titles.pop();
}

export async function collect(folder: string, file: string): Promise<void> {
  titles.splice(0, titles.length, file);
  await import(`${folder}/${file}`);
}

export { it as test, mock };
