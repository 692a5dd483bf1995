/** The public interface for payload formats: see README.md in this folder. Names may be added, but never removed. */
export type { Work } from '../../common/work.ts';
export { readCacheBody } from './cache-body.ts';
export { readCsvLines } from './csv-lines.ts';
export { floatFromText, uint64FromText } from './numbers.ts';
export { PayloadFields } from './payload-fields.ts';
export { payloadFormat } from './payload-format.ts';
export { ObjectStats, type PayloadStats } from './payload-stats.ts';
export { readLoadavgLine } from './proc-loadavg.ts';
export { interfaceOf, readNetDevLine } from './proc-net-dev.ts';
export type { Payload, PayloadFormat, Sample } from './sample.ts';
export { speedOf } from './speed.ts';
export { timestampOf } from './timestamp.ts';
export { Unreadable } from './unreadable.ts';
