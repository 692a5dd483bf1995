const MASK = '*****';

/** Shorter base64 fragments would match by chance. */
const MIN_BASE64_LENGTH = 6;

/** Servers may escape a string that is already escaped. */
const MAX_UNESCAPE_PASSES = 4;

const ENTITIES: Readonly<Record<string, string>> = { quot: '"', amp: '&', apos: "'", lt: '<', gt: '>' };

/**
 * Masks secrets in a string, including JSON-, URL-, HTML- and base64-encoded forms. Apply it to any server
 * response that ends up in a message: some servers echo the request with its credentials. Truncate only
 * afterwards, because a partial secret is not found.
 * @returns the string unchanged if it has no secret, otherwise masked and unescaped
 */
export function withoutSecrets(text: string, secrets: readonly string[]): string {
  const plain = unescaped(text);
  const found = secrets
    .flatMap(formsOf)
    .filter((form) => form !== '' && plain.includes(form))
    // A secret may contain another one.
    .sort((a, b) => b.length - a.length);
  if (found.length === 0) return text;
  return found.reduce((shown, form) => shown.replaceAll(form, MASK), plain);
}

function formsOf(secret: string): string[] {
  const written = new Set([
    secret,
    JSON.stringify(secret).slice(1, -1),
    encodeURIComponent(secret.toWellFormed()),
  ]);
  return [secret, ...[...written].flatMap(inBase64)].map(unescaped);
}

/**
 * Returns the base64 fragments that appear when `text` is encoded inside a longer string, for all three
 * alignments.
 */
function inBase64(text: string): string[] {
  const bytes = Buffer.from(text);
  const forms = [0, 1, 2].flatMap((before) => {
    const padded = Buffer.concat([Buffer.alloc(before), bytes]);
    const [start, end] = [Math.ceil((before * 8) / 6), Math.floor((padded.length * 8) / 6)];
    return (['base64', 'base64url'] as const).map((encoding) => padded.toString(encoding).slice(start, end));
  });
  return forms.filter((form) => form.length >= MIN_BASE64_LENGTH);
}

/**
 * Maps a string and its escaped forms to the same value. It drops backslashes and plus signs, so it is only
 * good for comparing.
 */
function unescaped(text: string): string {
  let plain = text;
  for (let pass = 0; pass < MAX_UNESCAPE_PASSES; pass++) {
    const before = plain;
    plain = before
      .replace(/(?:%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString())
      .replace(/(?<!\\)\\+u([\da-f]{4})/gi, (_, code: string) =>
        String.fromCharCode(Number.parseInt(code, 16)),
      )
      .replace(/&#(?:(\d{1,6})|x([\da-f]{1,5}));/gi, (_, decimal?: string, hex?: string) =>
        String.fromCodePoint(decimal === undefined ? Number.parseInt(hex ?? '', 16) : Number(decimal)),
      )
      .replace(/&(quot|amp|apos|lt|gt);/g, (_, name: string) => ENTITIES[name] ?? '')
      .replaceAll('\\', '')
      .replaceAll('+', ' ');
    if (plain === before) break;
  }
  return plain;
}
