import { cacheName } from '../../../common/ids.ts';
import { finish } from '../../../common/work.ts';
import { answered, answerOf } from '../../peers/testing/answers.ts';
import { planHealth } from '../../pipeline/cache-plan.ts';
import { cacheServer, recordError, recordGood, snapshotOf } from '../../testing/configs.ts';
import type { DeciderKind } from '../../testing/test-states.ts';
import { TestStates } from '../../testing/test-states.ts';
import { CdnHistory } from '../cdn-history.ts';
import { HistoryReader, historyLines } from '../history-format.ts';

export const EDGE = cacheName('edge-1');

/** A monitor with the caches `edge-1` and `edge-2`, and the peer `tm-2`. */
export function monitor(kind?: DeciderKind) {
  const history = new CdnHistory();
  const onEvent = history.recordEvent.bind(history);
  const states: TestStates = new TestStates(kind, {
    onEvent,
    onChange: (cache, timeMs) => history.cacheChanged(cache, states.peers.available, timeMs),
  });
  const { peers, combined } = states;
  peers.apply(['tm-2'], 60_000);
  const apply = (caches = [cacheServer('edge-1'), cacheServer('edge-2')], timeMs = 0) => {
    const settings = { cachePollingProtocol: 'ipv4only', statPolling: false } as const;
    states.apply(planHealth(snapshotOf({ caches }), settings).health, timeMs);
  };
  apply();
  const peerSees = (verdict: string, timeMs: number) =>
    states.hear(answered('tm-2', answerOf({ 'edge-1': verdict }), timeMs));
  const ofCache = () => history.log.ofCache(EDGE).map(({ timeMs, kind }) => `${timeMs} ${kind}`);
  return { history, peers, combined, states, apply, peerSees, ofCache };
}

/** The start of an hour. */
export const START_MS = Date.UTC(2026, 0, 5);

/** A monitor whose history is recorded once a minute. All times are seconds after `START_MS`. */
export function watcher(name: string, firstSecond = 0) {
  const made = monitor();
  const { history, combined, states } = made;
  const ms = (second: number): number => START_MS + second * 1000;
  let clock = firstSecond;
  const record = (): void => {
    const values = () => ({ kbps: 1000, loadAverage: 0.5 });
    history.watched.watch(ms(clock));
    history.recordUptime(combined, values, ms(clock));
    history.trends.addCdnPoint(
      combined.sorted,
      { kbps: 1, capacityKbps: 9, availableCapacityKbps: 9, usableKbps: 9, unmeasured: 0 },
      ms(clock),
    );
    if (clock % 120 === 0) history.trends.addCachePoints(combined.sorted, values, ms(clock));
  };
  /** Lets time pass. A monitor that has not opened its gate records nothing. */
  const until = (second: number): void => {
    while (clock < second) {
      clock = history.watched.isWatching ? Math.min(second, clock - (clock % 60) + 60) : second;
      if (history.watched.isWatching) record();
    }
  };
  const lines = (afterMs = 0): string[] => [
    ...historyLines(
      { cdn: 'cdn', monitor: name, isComplete: true },
      finish(history.data(combined, ms(clock))),
      afterMs,
    ),
  ];
  return {
    ...made,
    until,
    lines,
    nowMs: (): number => ms(clock),
    open: (second: number): void => {
      until(second);
      record();
    },
    sees: (second: number, state: 'up' | 'down'): void => {
      until(second);
      if (state === 'up') recordGood(states, EDGE, ms(second));
      else recordError(states, EDGE, ms(second), 'refused');
    },
    inherit: (text: readonly string[], isEarlierRun = false): void => {
      const latestMs = isEarlierRun ? Number.POSITIVE_INFINITY : ms(clock + 60);
      const reader = new HistoryReader({ cdn: 'cdn', self: name, latestMs, caches: 2 });
      for (const line of text) reader.read(line);
      finish(history.inherit(reader.end().data, combined, ms(clock), isEarlierRun));
    },
    /** Sets the clock, as the recorder sees it. */
    jump: (second: number): void => {
      history.pause();
      clock = second;
      record();
      history.expire(combined, ms(clock));
    },
    /** The changes of `edge-1` in the CDN-wide list. */
    changes: (): string[] =>
      history.log.changes
        .filter((change) => change.name === EDGE)
        .map(({ timeMs, kind }) => `${(timeMs - START_MS) / 1000} ${kind}`),
    since: (): string => {
      const since = history.sinceOf(combined.get(EDGE));
      return since === null
        ? 'none'
        : `${since.isLonger ? 'before ' : ''}${(since.timeMs - START_MS) / 1000}`;
    },
    past: () => history.ofCache(EDGE, ms(clock)),
  };
}

/** A monitor that has seen `edge-1` down from 100 to 130. */
export function veteran() {
  const tm = watcher('old');
  tm.sees(0, 'up');
  tm.open(1);
  tm.sees(100, 'down');
  tm.sees(130, 'up');
  return tm;
}

export function started(second: number, state: 'up' | 'down', name = 'new') {
  const tm = watcher(name, second);
  tm.sees(second, state);
  tm.open(second + 1);
  return tm;
}
