import { finish, type Work } from '../../common/work.ts';
import type { ParseOutcome, Payload, PayloadFormat, Sample } from './sample.ts';
import { isTooLarge, reasonOf } from './unreadable.ts';

/**
 * Creates a payload format from a reader that throws `Unreadable`. Every error becomes an error outcome, even a
 * bug in the reader: a response may make its cache unavailable, but must never stop the monitor.
 */
export function payloadFormat(
  name: string,
  readSample: (payload: Payload) => Sample | Work<Sample>,
): Required<PayloadFormat> {
  function* read(payload: Payload): Work<ParseOutcome> {
    try {
      const reading = readSample(payload);
      return { kind: 'sample', sample: 'next' in reading ? yield* reading : reading };
    } catch (error) {
      return { kind: 'error', reason: reasonOf(error), ...(isTooLarge(error) && { isTooLarge: true }) };
    }
  }
  return { name, parse: (payload) => finish(read(payload)), read };
}
