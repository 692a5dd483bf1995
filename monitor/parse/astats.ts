import { finish, type Work } from '../../common/work.ts';
import { readAstatsCsvInSteps } from './astats-csv.ts';
import { readAstatsJsonInSteps } from './astats-json.ts';
import { bodyKind } from './content-type.ts';
import { payloadFormat } from './payload-format.ts';
import type { Payload, Sample } from './sample.ts';

/** Reads answers of `astats_over_http`: JSON or CSV, as the Content-Type says (reference 4.1 to 4.3). */
export function readAstatsInSteps(payload: Payload): Work<Sample> {
  return bodyKind(payload.contentType, 'astats') === 'json'
    ? readAstatsJsonInSteps(payload)
    : readAstatsCsvInSteps(payload);
}

export const readAstats = (payload: Payload): Sample => finish(readAstatsInSteps(payload));

/** The default format. */
export const astats = payloadFormat('astats', readAstatsInSteps);
