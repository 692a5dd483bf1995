/** Scrapes a simulated CDN as the manual tells Prometheus to, and keeps the series for promtool. */
import assert from 'node:assert/strict';
import { load } from 'js-yaml';
import { readProjectFile } from '../../scripts/project-files.ts';
import { codeIn } from '../documents/markdown.ts';
import { askAll } from '../simulation/router.ts';
import type { SimulatedCdn } from '../simulation/simulated-cdn.ts';
import { CDN } from '../simulation/world.ts';

export const SCRAPE_SECONDS = 30;

type Labels = Readonly<Record<string, string>>;

interface Job {
  readonly job_name: string;
  readonly static_configs?: readonly { readonly labels: Labels }[];
  readonly http_sd_configs?: readonly { readonly url: string }[];
}

/** Parses the first YAML example of a page that has this text. */
export function exampleIn(page: string, text: string): unknown {
  const fence = codeIn(page, readProjectFile(page)).fences.find((one) => one.text.includes(text));
  return load(fence?.text ?? assert.fail(`${page} has no example with ${text}`));
}

function jobIn(page: string, discovery: keyof Job): Job {
  const [job] = (exampleIn(page, discovery) as { scrape_configs: readonly [Job] }).scrape_configs;
  assert.deepEqual(Object.keys(job), ['job_name', discovery], `the recording ignores other keys in ${page}`);
  return job;
}

const monitorsJob = jobIn('docs/reference/metrics.md', 'static_configs');
const cachesJob = jobIn('docs/guides/dns-and-prometheus.md', 'http_sd_configs');

/** The manual's placeholder is replaced with the CDN's name. */
const monitorLabels: Labels = Object.fromEntries(
  Object.entries(monitorsJob.static_configs?.[0]?.labels ?? {}).map(([name, value]) => [
    name,
    value.replace('my-cdn', CDN),
  ]),
);
const targetsUrl = new URL(cachesJob.http_sd_configs?.[0]?.url ?? '');

/** The series of one Prometheus. It reaches every monitor and cache that runs, even across a partition. */
export class Recording {
  readonly #cdn: SimulatedCdn;
  /** Each series has a hole for each scrape that lacks it. */
  readonly #series = new Map<string, string[]>();
  #cacheTargets: readonly { readonly targets: readonly [string]; readonly labels: Labels }[] = [];
  #scrapes = 0;

  constructor(cdn: SimulatedCdn) {
    this.#cdn = cdn;
  }

  /** The time of the last scrape, in seconds since the first. */
  get seconds(): number {
    return (this.#scrapes - 1) * SCRAPE_SECONDS;
  }

  /** Runs the CDN, and scrapes it. */
  async run(minutes: number): Promise<void> {
    for (let seconds = 0; seconds < 60 * minutes; seconds += SCRAPE_SECONDS) {
      await this.#cdn.run(1000 * SCRAPE_SECONDS);
      await this.#scrapeMonitors();
      await this.#scrapeCaches();
      this.#scrapes++;
    }
  }

  /** Returns promtool's `input_series`. */
  inputSeries(): { readonly series: string; readonly values: string }[] {
    return [...this.#series].map(([series, values]) => ({
      series,
      values: Array.from(
        { length: this.#scrapes },
        (_, at) => values[at] ?? (values[at - 1] === undefined ? '_' : 'stale'),
      ).join(' '),
    }));
  }

  async #scrapeMonitors(): Promise<void> {
    const { monitors } = this.#cdn;
    const answers = await askAll(this.#cdn, monitors, '/metrics');
    for (const [index, { name, isAlive }] of monitors.entries()) {
      const answer = answers[index];
      assert.equal(answer?.status === 200, isAlive, `the scrape of ${name}`);
      this.#store({ ...monitorLabels, job: monitorsJob.job_name, instance: name }, answer?.body ?? null);
    }
  }

  async #scrapeCaches(): Promise<void> {
    const { alive, caches } = this.#cdn;
    const answers = await askAll(this.#cdn, alive, targetsUrl.pathname + targetsUrl.search);
    const list = answers.find((answer) => answer?.status === 200);
    if (list) this.#cacheTargets = JSON.parse(list.body);
    assert.equal(this.#cacheTargets.length, caches.length);
    for (const { targets, labels } of this.#cacheTargets) {
      const kept = Object.entries(labels).filter(([name]) => !name.startsWith('__'));
      const isRunning = caches.some(({ name, state }) => name === labels['cache'] && state === 'healthy');
      // An exporter that restarts all the time must not look like a monitor that does.
      const exported = `process_start_time_seconds ${this.#scrapes}`;
      const target = { ...Object.fromEntries(kept), job: cachesJob.job_name, instance: targets[0] };
      this.#store(target, isRunning ? exported : null);
    }
  }

  /** @param text the response, or null if the scrape has failed */
  #store(target: Labels, text: string | null): void {
    const added = Object.entries(target).map(([name, value]) => `${name}="${value}"`);
    const lines = `up ${Number(text !== null)}\n${text ?? ''}`;
    for (const [, name, own, value = ''] of lines.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      const renamed = own?.replace(/\w+(?==")/g, (label) => (label in target ? `exported_${label}` : label));
      const series = `${name}{${(renamed ? [...added, renamed] : added).join()}}`;
      this.#series.getOrInsertComputed(series, () => [])[this.#scrapes] = value;
    }
  }
}
