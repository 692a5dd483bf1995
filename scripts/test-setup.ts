import * as fc from 'fast-check';
import { seed } from '../common/testing/full-run.ts';

/** Runs in every test process before its files are loaded, through `node --test-global-setup`. */
export function globalSetup(): void {
  fc.configureGlobal({ seed });
}
