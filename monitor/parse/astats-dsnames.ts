import { readAstatsInSteps } from './astats.ts';
import { payloadFormat } from './payload-format.ts';

/**
 * The same payload as `astats`. Only the names of the delivery-service statistics differ:
 * `plugin.remap_stats.<xmlid>.<stat>`. That matters where they are summed, not here (D2).
 */
export const astatsDsnames = payloadFormat('astats-dsnames', readAstatsInSteps);
