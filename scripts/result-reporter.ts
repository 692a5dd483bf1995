import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';

export interface TestResult {
  readonly name: string;
  /** The file that defines the test, or empty if unknown. */
  readonly file: string;
  readonly outcome: 'passed' | 'failed' | 'skipped';
  /** The reason for a skip. */
  readonly reason?: string;
  /** The error of a failed test, with its stack. */
  readonly error?: string;
}

/** Writes one JSON line per test. Node's own summary leaves out skipped suites and failed hooks. */
// biome-ignore lint/style/noDefaultExport: Node.js takes a reporter's default export.
export default async function* resultReporter(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  const line = (result: TestResult): string => `${JSON.stringify(result)}\n`;
  for await (const { type, data } of events) {
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    const { name, file = '', skip, todo, details } = data;
    const reason = skip ?? todo ?? false;
    if (type === 'test:fail') {
      // A failed subtest has its own line.
      const { failureType, cause, message } = data.details.error as Error & { readonly failureType?: string };
      if (failureType !== 'subtestsFailed')
        yield line({ name, file, outcome: 'failed', error: inspect(cause ?? message) });
    } else if (reason !== false) {
      yield line({ name, file, outcome: 'skipped', reason: reason === true ? 'no reason given' : reason });
    } else if (details.type !== 'suite' && !file.endsWith(name)) {
      // A file without tests is reported as a passed test with the file's name.
      yield line({ name, file, outcome: 'passed' });
    }
  }
}
