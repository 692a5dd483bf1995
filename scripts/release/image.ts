import path from 'node:path';
import { readBuildInfo } from '../../common/program-info.ts';
import { Buildah } from '../../e2e/cluster/buildah.ts';
import { architecture } from '../build/platform.ts';
import { writeImageBase } from '../image-base.ts';
import { writeImageFiles } from '../image-files.ts';
import { projectRoot } from '../project-files.ts';
import { imageArchiveName, LOCAL_IMAGE } from './names.ts';

/**
 * Writes the container image to an archive. It is built from the Dockerfile, but the stage `files` is made here
 * by the same scripts: so neither a registry nor a daemon is needed.
 * @param image the image's repository, which must match the packaged chart's `image.repository`
 */
export async function buildImageArchive(folder: string, scratch: string, image = LOCAL_IMAGE): Promise<void> {
  const { version, revision, builtAt } = readBuildInfo();
  const files = path.join(scratch, 'files');
  writeImageBase(path.join(files, 'base'));
  await writeImageFiles(path.join(files, 'image'));
  const buildah = new Buildah();
  try {
    await buildah.build(
      {
        name: `${image}:${version}`,
        dockerfile: path.join(projectRoot, 'Dockerfile'),
        context: projectRoot,
        buildArguments: { VERSION: version, REVISION: revision ?? '', CREATED: builtAt ?? '' },
        readyStages: { files },
        // Docker, Podman, skopeo, buildah and containerd read it.
        format: 'docker-archive',
      },
      path.join(folder, imageArchiveName(version, architecture)),
    );
  } finally {
    await buildah.close();
  }
}
