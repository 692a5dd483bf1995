import { stripTypeScriptTypes } from 'node:module';

/** Returns the name under which the browser loads a file of the web UI. */
export const browserName = (file: string): string => file.replace(/\.ts$/, '.js');

/** Converts a module of the web UI to JavaScript. Types become spaces, so lines and columns stay the same. */
export function browserScript(source: string): string {
  return stripTypesQuietly(source).replace(/\b((?:from |import |import\()'\.[^']*)\.ts'/g, "$1.js'");
}

/** The first call prints an ExperimentalWarning, and Node.js can disable that only for the whole process. */
function stripTypesQuietly(source: string): string {
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return stripTypeScriptTypes(source);
  } finally {
    process.emitWarning = emitWarning;
  }
}
