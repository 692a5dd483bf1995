import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';

const DEMO = programFile('sim/demo');
/** The last line of the demo's instructions. */
const READY_LINE = 'Ctrl-C quits';
const READY_WITHIN_MS = 120_000;

/** `npm run demo` as a child process, and its output. It is paused, so only `nextStep` causes faults. */
export class RunningDemo {
  readonly #child: ChildProcess;
  readonly ended: Promise<number | null>;
  output = '';
  #isRunning = true;

  private constructor(args: readonly string[]) {
    this.#child = spawn(process.execPath, [DEMO, '--paused', ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.output += chunk.toString();
      });
    }
    this.ended = new Promise((resolve) => {
      this.#child.once('close', (code) => {
        this.#isRunning = false;
        resolve(code);
      });
    });
  }

  /** Resolves when the monitors have a state for every cache. Otherwise it stops the demo and rejects. */
  static async start(args: readonly string[]): Promise<RunningDemo> {
    const demo = new RunningDemo(args);
    const deadline = performance.now() + READY_WITHIN_MS;
    while (!demo.output.includes(READY_LINE)) {
      if (!demo.#isRunning || performance.now() > deadline) {
        await demo.stop();
        throw new Error(`the demo did not get ready:\n${demo.output}`);
      }
      await sleep(50);
    }
    return demo;
  }

  /** The web UI URLs, keyed by group or site. */
  get pages(): ReadonlyMap<string, readonly string[]> {
    const lines = this.output.matchAll(/^ +([\w-]+) +(http:\S+\/) {2}(http:\S+\/)$/gm);
    return new Map([...lines].map(([, group = '', ...urls]) => [group, urls]));
  }

  /** Runs one of the demo's commands, and returns the response. */
  async ask(what: 'kill' | 'cut' | 'back' | 'next'): Promise<string> {
    const url = /curl (http:\S+)\/back/.exec(this.output)?.[1];
    const answer = await fetch(`${url}/${what}`, { signal: AbortSignal.timeout(60_000) });
    return answer.text();
  }

  /** Goes to the next step, and returns its text. */
  async nextStep(): Promise<string> {
    const from = this.output.length;
    const step = () => / (?:fault|repair|change) +(.*)\n/.exec(this.output.slice(from))?.[1];
    await this.ask('next');
    await until('the demo starts the next step', () => step() !== undefined);
    return step() ?? '';
  }

  /** Sends Ctrl-C. Returns the exit code. */
  stop(): Promise<number | null> {
    if (this.#isRunning) this.#child.kill('SIGINT');
    return this.ended;
  }

  kill(): void {
    if (this.#isRunning) this.#child.kill('SIGKILL');
  }
}
