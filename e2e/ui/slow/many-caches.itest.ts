import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportTime } from '../../../common/testing/timings.ts';
import { until } from '../../../common/testing/waiting.ts';
import { healthy } from '../../../sim/simulated-cache.ts';
import { browserOf, missingBrowser, openPage } from '../browser.ts';
import { watchCdn } from '../testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: thousands of caches in a browser: ${missingBrowser}`);

/** Only a full run asserts on the measured times. It needs an idle machine. */
const isFull = process.env['FULL'] === 'yes';
const CACHES = isFull ? 5000 : 2000;
const FAILING = CACHES / 5;

/** Far above the values on an idle machine, and far below what feels like a frozen page. */
const MAX_TASK_MS = 400;

interface Measured {
  readonly frames: readonly number[];
  readonly tasks: readonly number[];
}

const summaryOf = ({ frames, tasks }: Measured): string => {
  const sorted = frames.toSorted((a, b) => a - b);
  const at = (share: number): string => (sorted[Math.floor(share * (sorted.length - 1))] ?? 0).toFixed(0);
  const longest = tasks.length === 0 ? 'none' : `${tasks.length}, the longest ${Math.max(...tasks)} ms`;
  return `frames ${at(0.5)} ms in the median, ${at(0.95)} ms at 95 %, ${at(1)} ms at most; tasks over 50 ms: ${longest}`;
};

test(`${CACHES} caches do not make the page stutter`, { skip: missingBrowser ?? false }, async (t) => {
  const { cdn, url } = await watchCdn(t, {
    world: { edges: CACHES, cachegroups: 200, intervals: { health: 5000, trafficOps: 5000 } },
  });
  const browser = await browserOf(t);
  const { page, errors } = await openPage(browser, url);
  await until(
    'all are known',
    async () => (await page.locator('#caches-count').textContent()) === `${CACHES} caches`,
  );

  /** Measures frames and long tasks while running `act` once per frame, with the frame number. */
  const measure = (name: string, ms: number, act: string): Promise<Measured> =>
    page
      .evaluate(
        async ([forMs, code]) => {
          const step = new Function('frame', String(code));
          const tasks: number[] = [];
          const observer = new PerformanceObserver((list) => {
            tasks.push(...list.getEntries().map(({ duration }) => Math.round(duration)));
          });
          observer.observe({ type: 'longtask' });
          const frames: number[] = [];
          const began = performance.now();
          for (let last = began; last - began < Number(forMs);) {
            step(frames.length);
            await new Promise(requestAnimationFrame);
            frames.push(performance.now() - last);
            last = performance.now();
          }
          observer.disconnect();
          return { frames, tasks };
        },
        [isFull ? ms : ms / 8, act] as const,
      )
      .then((measured) => {
        console.log(`${CACHES} caches, ${name}: ${summaryOf(measured)}`);
        reportTime(`the page with ${CACHES} caches, longest task, ${name}`, Math.max(0, ...measured.tasks));
        return measured;
      });

  /** Takes the best of three runs, because another program may delay the browser once. */
  const check = async (measured: () => Promise<Measured>): Promise<void> => {
    if (!isFull) {
      assert.ok((await measured()).frames.length > 0);
      return;
    }
    const longest: number[] = [];
    while (longest.length < 3 && !longest.some((ms) => ms < MAX_TASK_MS)) {
      const { frames, tasks } = await measured();
      longest.push(frames.length > 20 ? Math.max(0, ...tasks) : Number.POSITIVE_INFINITY);
    }
    assert.ok(
      Math.min(...longest) < MAX_TASK_MS,
      `the longest task, in ms, each time (Infinity: hardly a frame was drawn): ${longest.join(', ')}`,
    );
  };

  await t.test('only visible rows have elements', async () => {
    assert.ok((await page.locator('#caches-grid .row').count()) < 120);
    assert.ok((await page.evaluate(() => document.querySelectorAll('*').length)) < 3000);
  });

  await t.test('at rest, while values change', async () => {
    await check(() => measure('at rest', 8000, ''));
  });

  await t.test('while it is scrolled', async () => {
    await check(() =>
      measure('scrolled', 4000, "document.getElementById('caches-grid').scrollTop = (frame * 97) % 130000"),
    );
  });

  await t.test('while it is sorted and filtered', async () => {
    const act = `
      if (frame % 10 !== 0) return;
      const sorts = ['kbps', 'name', 'loadAverage', 'cachegroup', 'condition'];
      location.hash = '#caches?sort=' + sorts[frame / 10 % 5] + '&q=' + 'london'.slice(0, frame / 10 % 6);`;
    await check(() => measure('sorted and filtered', 4000, act));
    await page.evaluate(() => {
      location.hash = '#caches';
    });
  });

  await t.test('while a fifth of them fail at once, and come back', async () => {
    const some = cdn.world.caches.slice(0, FAILING);
    const untilDown = (what: string, count: string): Promise<void> =>
      until(what, async () => (await page.locator('#count-down').textContent()) === count);
    await check(async () => {
      const all = Promise.all(some.map(({ name }) => cdn.farm.update(name, { notAvailable: true })));
      const measured = await measure('a fifth fail', 8000, '');
      await all;
      await untilDown('they are counted', String(FAILING));
      await Promise.all(
        some.map(({ name }) => cdn.farm.update(name, { notAvailable: false, behaviour: healthy })),
      );
      await untilDown('they are back', '0');
      return measured;
    });
  });

  assert.deepEqual(errors, []);
});
