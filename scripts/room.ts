/**
 * Decides how many jobs run at a time. Many tests wait most of their time, so one job per processor is too few. More
 * jobs on busy processors cost time: they push each other out of the processors' caches, their monitors and pages poll
 * for longer, and their requests time out.
 */
import os from 'node:os';
import { setTimeout } from 'node:timers/promises';

export interface Room {
  /** This many jobs always run. */
  readonly least: number;
  /** More of them start only while a processor is idle, up to this number. */
  readonly most: number;
  /** Watches the machine for a moment, and returns how many processors were idle on average. */
  idleProcessors(): Promise<number>;
}

const WATCH_MS = 2000;

/** Another job starts if this much of a processor was idle. */
const ENOUGH_IDLE = 0.4;

const idleMs = (): number => os.cpus().reduce((sum, { times }) => sum + times.idle, 0);

async function idleProcessors(): Promise<number> {
  const [startMs, before] = [performance.now(), idleMs()];
  await setTimeout(WATCH_MS);
  return (idleMs() - before) / (performance.now() - startMs);
}

export const ONE_AT_A_TIME: Room = { least: 1, most: 1, idleProcessors };

export const ON_ALL_PROCESSORS: Room = {
  least: os.availableParallelism(),
  most: 2 * os.availableParallelism(),
  idleProcessors,
};

/** Starts the work on each item in order, as soon as there is room. Resolves when all of it is done. */
export async function runWithin<Item>(
  room: Room,
  items: readonly Item[],
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const running = new Set<Promise<unknown>>();
  for (const item of items) {
    while (running.size >= room.least) {
      const ended = Promise.race(running).then(() => 0);
      const idle = await Promise.race(running.size < room.most ? [ended, room.idleProcessors()] : [ended]);
      if (idle >= ENOUGH_IDLE) break;
    }
    const done: Promise<unknown> = work(item).finally(() => running.delete(done));
    running.add(done);
  }
  await Promise.all(running);
}
