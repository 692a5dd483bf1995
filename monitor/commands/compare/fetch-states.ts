import { Deadline, HttpClient } from '../../../common/http/client.ts';
import { requestProblem } from '../../../common/http/connections.ts';
import type { FetchResult } from './comparison-run.ts';
import { readCrStates } from './differences.ts';

const TIMEOUT_MS = 5000;
/** Four times the size of CrStates with 100,000 caches. */
const MAX_BODY_BYTES = 128 * 2 ** 20;

export interface StatesFetcher {
  fetch(url: string): Promise<FetchResult>;
  close(): Promise<void>;
}

/** Fetches CrStates from monitors. Failures are returned, not thrown. */
export function statesFetcher(verifyCertificates: boolean, timeoutMs = TIMEOUT_MS): StatesFetcher {
  const client = new HttpClient({
    maxBodyBytes: MAX_BODY_BYTES,
    tls: { rejectUnauthorized: verifyCertificates },
  });
  return {
    async fetch(url) {
      using deadline = new Deadline((ms) => new Error(`no complete answer within ${ms} ms`));
      deadline.start(timeoutMs);
      try {
        const { statusCode, body } = await client.get(url, { signal: deadline.signal });
        const text = await body.text();
        if (statusCode !== 200)
          return { kind: 'failure', reason: `status ${statusCode}: ${firstLine(text)}` };
        return { kind: 'states', states: readCrStates(text) };
      } catch (error) {
        return { kind: 'failure', reason: requestProblem(error) };
      }
    },
    close: () => client.close(),
  };
}

const firstLine = (text: string): string => text.split('\n', 1)[0]?.slice(0, 200) ?? '';
