import { randomBytes } from 'node:crypto';

/** Secrets that a test gives to a program and then searches for in all of its output. */
export class PlantedSecrets {
  readonly #cores = new Map<string, string>();

  /** Returns a new secret with characters that JSON and URLs escape. `name` identifies it in results. */
  plant(name: string): string {
    return `${this.plantPlain(name)} "&/+ü`;
  }

  /** Returns a new alphanumeric secret. */
  plantPlain(name: string): string {
    const core = randomBytes(12).toString('hex');
    this.#cores.set(name, core);
    return core;
  }

  /**
   * Returns the names of the secrets found in `text`, whether plain, escaped or in base64. Half a secret
   * counts.
   */
  in(text: string): string[] {
    const searched = text.replace(/%2B/gi, '+').replace(/%2F/gi, '/');
    return [...this.#cores]
      .filter(([, core]) => {
        const halves = [core.slice(0, core.length / 2), core.slice(core.length / 2)];
        return halves.flatMap((half) => [half, ...inBase64(half)]).some((form) => searched.includes(form));
      })
      .map(([name]) => name);
  }
}

/** Returns the base64 fragments of `text` for its three possible alignments within a longer string. */
const inBase64 = (text: string): string[] =>
  [0, 1, 2].map((before) => {
    const encoded = Buffer.from('\0'.repeat(before) + text).toString('base64');
    return encoded.slice(before === 0 ? 0 : 4, -4);
  });
