import { openApiDocument } from '../../monitor/api/document.ts';
import { MONITOR_KEYS } from '../../monitor/config/monitor-keys.ts';
import { OPS_KEYS } from '../../monitor/config/ops-settings.ts';
import { API_DESCRIPTION_FILE, SCHEMAS_FOLDER } from '../../monitor/serve/api-description.ts';
import { projectVersion } from '../release/version.ts';
import { cdnFileSchema } from './cdn-file-schema.ts';
import { settingsSchema } from './settings-schema.ts';

/** The OpenAPI description and the schemas of the cfg files and the CDN file, by their path in the project. */
export function schemaFiles(): ReadonlyMap<string, string> {
  const usingDummyTO = { description: 'Ignored. It is often copied from /publish/ConfigDoc.' };
  const documents = {
    [API_DESCRIPTION_FILE]: openApiDocument(projectVersion()),
    [`${SCHEMAS_FOLDER}/cdn.schema.json`]: cdnFileSchema(),
    [`${SCHEMAS_FOLDER}/traffic_monitor.schema.json`]: settingsSchema('traffic_monitor.cfg', MONITOR_KEYS),
    [`${SCHEMAS_FOLDER}/traffic_ops.schema.json`]: settingsSchema('traffic_ops.cfg', OPS_KEYS, {
      usingDummyTO,
    }),
  };
  return new Map(
    Object.entries(documents).map(([file, value]) => [file, `${JSON.stringify(value, null, 2)}\n`]),
  );
}
