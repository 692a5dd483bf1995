import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { projectFolder } from '../../common/program-info.ts';
import type { Route } from './http/app.ts';
import { type ResponseBody, responseBody } from './http/cached-response.ts';
import { json } from './http/reply.ts';

/** The folder that `npm run generate` writes from scripts/schemas, both in a clone and in the built programs. */
export const SCHEMAS_FOLDER = 'schemas';
export const API_DESCRIPTION_FILE = `${SCHEMAS_FOLDER}/openapi.json`;

/** Serves the OpenAPI description. The first request reads the file, because most monitors never serve it. */
export function apiDescriptionRoute(boot: string): Route {
  let body: ResponseBody | null = null;
  return {
    path: '/api/openapi.json',
    isUngated: true,
    answer: async () => {
      body ??= responseBody(await readFile(path.join(projectFolder, API_DESCRIPTION_FILE)), `W/"${boot}"`);
      return json(body);
    },
  };
}
