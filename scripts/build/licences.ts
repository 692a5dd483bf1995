import fs from 'node:fs';
import path from 'node:path';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly author?: string | { readonly name: string };
}

/** Lists name, version, licence and author of the npm packages in these folders, with any licence text. */
export function licencesOf(folders: readonly string[]): string {
  const parts = folders.map((folder) => {
    const { name, version, license, author } = JSON.parse(
      fs.readFileSync(path.join(folder, 'package.json'), 'utf8'),
    ) as Manifest;
    if (license === undefined) throw new Error(`${folder}/package.json names no licence`);
    const by = typeof author === 'object' ? author.name : author;
    const title = `${name} ${version}: ${license}${by === undefined ? '' : `, ${by}`}`;
    const texts = fs
      .readdirSync(folder)
      .filter((file) => /^((un)?licen[cs]e|notice|copying)/i.test(file))
      .map((file) => fs.readFileSync(path.join(folder, file), 'utf8').trim());
    return [title, ...texts].join('\n\n');
  });
  return `${parts.join(`\n\n${'-'.repeat(80)}\n`)}\n`;
}
