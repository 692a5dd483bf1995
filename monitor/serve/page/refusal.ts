import type { Reply } from '../http/reply.ts';

/** The answer to a request that is wrong. `text` says what is wrong. */
export const refusal = (status: number, text: string): Reply => ({
  status,
  contentType: 'text/plain; charset=utf-8',
  body: `${text}\n`,
});
