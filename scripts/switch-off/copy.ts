/** Makes the copy of the project in which conditions are switched off. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { listProjectFiles, projectRoot } from '../project-files.ts';
import { type Condition, without, withSwitches } from './conditions.ts';

const UNUSED_NAME = /TS(6133|6192|6196|6198)/;

export class Copy {
  readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), 'switch-off-'));
  /** Each file as it is in the project, and with its switches. */
  readonly #sources = new Map<string, Readonly<Record<'source' | 'switched', string>>>();

  /** The copy is removed when the process exits. */
  constructor(conditions: readonly Condition[]) {
    process.on('exit', () => fs.rmSync(this.folder, { recursive: true }));
    for (const file of listProjectFiles()) fs.cpSync(path.join(projectRoot, file), this.#pathOf(file));
    fs.symlinkSync(path.join(projectRoot, 'node_modules'), this.#pathOf('node_modules'));
    for (const [file, some] of Map.groupBy(conditions.entries(), ([, { file }]) => file)) {
      const source = fs.readFileSync(this.#pathOf(file), 'utf8');
      const switched = withSwitches(source, new Map(some.map(([id, one]) => [one, id])));
      this.#sources.set(file, { source, switched });
    }
    this.#writeSwitches();
  }

  /** Returns the conditions without which the types are wrong. */
  *neededByTypes(conditions: readonly Condition[]): Iterable<Condition> {
    const byFile = [...Map.groupBy(conditions, ({ file }) => file).values()];
    // Each run tries one condition of every file.
    while (byFile.some(({ length }) => length > 0)) {
      const tried = byFile.flatMap((some) => some.pop() ?? []);
      for (const [file, { source }] of this.#sources) {
        const condition = tried.find((one) => one.file === file);
        fs.writeFileSync(this.#pathOf(file), condition === undefined ? source : without(source, condition));
      }
      const { stdout } = spawnSync('node_modules/.bin/tsc', ['--noEmit'], {
        cwd: this.folder,
        encoding: 'utf8',
      });
      const errors = stdout.split('\n').filter((line) => !UNUSED_NAME.test(line));
      yield* tried.filter(({ file }) => errors.some((line) => line.startsWith(file)));
    }
    this.#writeSwitches();
  }

  #writeSwitches(): void {
    for (const [file, { switched }] of this.#sources) fs.writeFileSync(this.#pathOf(file), switched);
  }

  #pathOf(file: string): string {
    return path.join(this.folder, file);
  }
}
