import { cacheName, deliveryServiceId } from '../../../common/ids.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import type { PeerAnswer, PeerVerdict } from '../peer-answer.ts';
import type { PolledPeer } from '../peer-states.ts';

/** Builds an opinion from flags and an optional status text: `up 4`, `up 4 6`, `down`, `down 6: REPORTED - gone`. */
export function opinion(text: string, lastPollMs: number | null = 1000): PeerVerdict {
  const [flags = '', status = 'REPORTED - available'] = text.split(/: (.*)/);
  return {
    isAvailable: flags.startsWith('up'),
    ipv4Available: flags.includes('4'),
    ipv6Available: flags.includes('6'),
    cause: parseStatusText(status),
    lastPollMs,
  };
}

export const answerOf = (
  caches: Readonly<Record<string, string>>,
  deliveryServices: Readonly<Record<string, boolean>> = {},
): PeerAnswer => ({
  caches: new Map(Object.entries(caches).map(([name, flags]) => [cacheName(name), opinion(flags)])),
  deliveryServices: new Map(Object.entries(deliveryServices).map(([id, up]) => [deliveryServiceId(id), up])),
});

export const answered = (peer: string, answer: PeerAnswer, endMs = 0): PolledPeer<string> => ({
  peer,
  endMs,
  monotonicMs: endMs,
  outcome: { kind: 'answer', answer },
});

export const failed = (peer: string, endMs = 0, reason = 'refused'): PolledPeer<string> => ({
  peer,
  endMs,
  monotonicMs: endMs,
  outcome: { kind: 'error', reason },
});
