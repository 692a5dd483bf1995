import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { architecture } from '../scripts/build/platform.ts';
import { PACKAGE, readVersion } from './staged-files.ts';

/** The shared scripts in `scripts/`, keyed by their Debian names. */
const scripts = {
  preinst: 'before-install',
  postinst: 'after-install',
  prerm: 'before-removal',
  postrm: 'after-removal',
};

interface DebOptions {
  readonly version?: string;
  /** Compression options for dpkg-deb. */
  readonly compression?: readonly string[];
}

/**
 * Writes the `.deb` into a folder, for the processor type of this machine, and returns its path. Throws an
 * error with the output of dpkg-deb if that fails.
 *
 * @param staged folder with the files as on a server
 */
export function buildDeb(staged: string, folder: string, options: DebOptions = {}): string {
  // Every version of dpkg since Debian 10 can unpack xz. More than level 2 takes much longer and saves little.
  const { version = readVersion(), compression = ['-Zxz', '-z2'] } = options;
  const written = path.resolve(folder, `${PACKAGE}_${version}_${architecture}.deb`);
  const control = path.join(staged, 'DEBIAN');
  fs.mkdirSync(control, { mode: 0o755 });
  try {
    const write = (name: string, text: string, mode: number): void => {
      fs.writeFileSync(path.join(control, name), text);
      fs.chmodSync(path.join(control, name), mode);
    };
    write('control', describe(version), 0o644);
    for (const [name, script] of Object.entries(scripts)) {
      const text = fs.readFileSync(path.join(import.meta.dirname, 'scripts', script), 'utf8');
      write(name, `#!/bin/sh\nset -e\n${text}`, 0o755);
    }
    const args = ['--build', '--root-owner-group', ...compression, staged, written];
    const { error, status, stderr } = spawnSync('dpkg-deb', args, { encoding: 'utf8' });
    if (error !== undefined) throw new Error(`dpkg-deb: ${error.message}; install the package dpkg`);
    if (status !== 0) throw new Error(`dpkg-deb failed:\n${stderr}`);
    return written;
  } finally {
    fs.rmSync(control, { recursive: true });
  }
}

const describe = (version: string): string => `Package: ${PACKAGE}
Version: ${version}
Architecture: ${architecture}
Maintainer: The project traffic-monitor-operator
Section: net
Priority: optional
Depends: libc6 (>= 2.28), libatomic1, libstdc++6, passwd
Recommends: ca-certificates, logrotate, systemd
Description: Apache Traffic Control's Traffic Monitor, in TypeScript
 Polls the caches of a CDN and reports to Traffic Routers which of them are available. It reads the configuration of
 the Go Traffic Monitor, which may stay installed: starting one of the two services stops the other.
`;
