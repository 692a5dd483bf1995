import { cdnName } from '../../ids.ts';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { CdnFileError } from '../cdn-file/cdn-file.ts';
import type { TranslationOptions } from '../cdn-file/translate.ts';
import type { MonitoringConfig } from '../monitoring.ts';
import { loadCrConfig, loadMonitoring, loadTranslation } from './load-documents.ts';
import type { Fetched } from './snapshot-intake.ts';

/**
 * Turns the text of a CDN file into a snapshot, with the decoders for Traffic Ops.
 * @param previous its caches stay the same objects if they have not changed
 * @throws CdnFileError
 */
export async function loadCdnFile(
  text: string,
  options: TranslationOptions,
  previous?: MonitoringConfig,
): Promise<Fetched> {
  const translation = await loadTranslation(text, options);
  if ('problems' in translation) throw new CdnFileError(translation.problems);
  const document = await GzippedDocument.of(Buffer.from(translation.monitoring));
  const monitoring = await loadMonitoring(document, previous);
  const crConfig = await loadCrConfig(
    await GzippedDocument.of(Buffer.from(translation.crConfig)),
    monitoring,
  );
  return {
    source: 'file',
    cdn: cdnName(crConfig.stats.CDN_name ?? ''),
    monitoring: { document, value: monitoring },
    crConfig,
    remoteAddress: '',
  };
}
