import path from 'node:path';

/** Returns a project file's path in a package, or null if it is not packaged. */
export type PackagedPath = (file: string) => string | null;

/**
 * Rewrites a page's links for a package. Links and images whose target is not packaged become plain text.
 * @param page the page's path in the project
 */
export function withPackagedLinks(page: string, text: string, packagedPath: PackagedPath): string {
  const folder = path.posix.dirname(page);
  const from = path.posix.dirname(packagedPath(page) ?? page);
  return text.replace(/(!?)\[([^\]]+)\]\(([^)\s]+)\)/g, (link, picture, label, target) => {
    if (/^([a-z]+:|#)/.test(target)) return link;
    const [file, ...anchor] = target.split(/(?=#)/);
    const packaged = packagedPath(path.posix.join(folder, file).replace(/\/$/, ''));
    if (packaged === null) return label;
    return `${picture}[${label}](${path.posix.relative(from, packaged) || '.'}${anchor.join('')})`;
  });
}
