/** The image's name in the chart's sources. It has no registry, so it suits an archive that is loaded by hand. */
export const LOCAL_IMAGE = 'traffic-monitor-operator';

export const CHART_NAME = 'traffic-monitor';

export const gitTag = (version: string): string => `v${version}`;

export const isPrerelease = (version: string): boolean => version.includes('-');

export const imageArchiveName = (version: string, architecture: string): string =>
  `traffic-monitor-operator-image-${version}-${architecture}.tar`;

/** The syntax of a repository in the OCI distribution specification, after an optional registry. */
const repositorySyntax = /^([a-z\d.-]+(:\d+)?\/)?[a-z\d]+(([./_]|__|-+)[a-z\d]+)*$/;

/**
 * Returns the repository of an image in lower case, because GitHub's names may have capitals.
 * @throws {Error} if a registry would refuse the name
 */
export function imageRepository(name: string): string {
  const repository = name.toLowerCase();
  if (repositorySyntax.test(repository)) return repository;
  throw new Error(`--image "${name}" is not a valid repository; write REGISTRY/NAME, without a tag`);
}

/** @throws {Error} if the Git tag is not that of the version */
export function checkTag(tag: string, version: string): void {
  if (tag === gitTag(version)) return;
  throw new Error(
    `tag ${tag} does not match version ${version} in package.json; delete the tag, and create it with "npm version"`,
  );
}
