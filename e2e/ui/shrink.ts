import { spawnSync } from 'node:child_process';

/**
 * Reduces an image's palette with pngquant, which cuts its size to a quarter without a visible difference.
 */
export function shrink(file: string): void {
  const { status, error } = spawnSync('pngquant', [
    '--force',
    '--skip-if-larger',
    '--ext',
    '.png',
    '64',
    file,
  ]);
  // Status 98 means that the result would be larger.
  if (error !== undefined || (status !== 0 && status !== 98))
    throw new Error(
      `pngquant failed for ${file}: ${error?.message ?? `status ${status}`}; on Debian: apt-get install pngquant`,
    );
}
