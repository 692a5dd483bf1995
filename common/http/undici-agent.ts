/**
 * The part of undici that this project uses. Its index also loads fetch, WebSockets, mocks and caches, which
 * take three times the CPU and memory. The paths are internal, so check them when undici is updated.
 */
import type { Agent, Dispatcher } from 'undici';
// @ts-expect-error The file has no types of its own.
import untypedRequest from 'undici/lib/api/api-request.js';
// @ts-expect-error The same.
import UntypedAgent from 'undici/lib/dispatcher/agent.js';

export type UndiciAgent = Pick<Agent, 'request' | 'close' | 'destroy'>;
export type ResponseData = Dispatcher.ResponseData;

export const undiciAgent = (options: Agent.Options): UndiciAgent =>
  Object.assign(new UntypedAgent(options), { request: untypedRequest });
