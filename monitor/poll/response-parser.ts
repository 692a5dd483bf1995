import { ResponseError } from './fetch-failure.ts';

/** The parts of a response head that polls use. Headers that are absent are empty. */
export interface ResponseHead {
  status: number;
  /** -1: no Content-Length. */
  length: number;
  contentType: string;
  contentEncoding: string;
  location: string;
}

/** Both methods may throw to abort the response. */
export interface ResponseHandler {
  onHead(head: Readonly<ResponseHead>): void;
  /** The bytes are valid only during the call. */
  onBody(bytes: Buffer, start: number, end: number): void;
}

/** For the head together with interim responses, for the trailers, and for one chunk header. */
export const MOST_HEAD_BYTES = 16_384;

/** Chunk headers may take this much, plus a quarter of the body. Millions of tiny chunks cost too much. */
const FREE_FRAMING_BYTES = 262_144;

type State =
  'status' | 'headers' | 'body' | 'until-close' | 'chunk-size' | 'chunk' | 'chunk-end' | 'trailers' | 'done';

const TAB = 0x09;
const LF = 0x0a;
const CR = 0x0d;
const SPACE = 0x20;
const COLON = 0x3a;
const DELETE = 0x7f;

const TOKEN = "[!#$%&'*+.^_`|~0-9A-Za-z-]";
const STATUS_LINE = /^HTTP\/1\.[01] [1-9]\d\d(?: |$)/;
const CHUNK_EXTENSION = `;${TOKEN}+(?:=(?:${TOKEN}+|"[^"\\\\]*"))?`;
const CHUNK_SIZE = new RegExp(`^[0-9A-Fa-f]{1,16}(?=(?:${CHUNK_EXTENSION})*$)`);

/** 1 for each byte that a header name may contain. */
const IS_TOKEN = Uint8Array.from({ length: 256 }, (_, byte) =>
  new RegExp(TOKEN).test(String.fromCharCode(byte)) ? 1 : 0,
);

const USED_HEADERS = [
  'content-type',
  'content-length',
  'connection',
  'content-encoding',
  'transfer-encoding',
  'location',
] as const;

/**
 * Parses one HTTP/1.1 response to a GET request (RFC 9112), from bytes that arrive in any pieces. It is
 * strict: lines end in CRLF, headers are not folded, and the length of the body is unambiguous.
 */
export class ResponseParser {
  /** Whether the server keeps the connection open after this response. */
  keepsAlive = false;
  readonly #handler: ResponseHandler;
  #state: State = 'status';
  #head = newHead();
  #isChunked = false;
  #asksToClose = false;
  /** The start of a line whose end has not arrived. */
  #partial: Buffer[] | null = null;
  /** Bytes of lines, counted against `MOST_HEAD_BYTES`. */
  #lineBytes = 0;
  #framingBytes = 0;
  /** Bytes left of the body, or of the current chunk. */
  #left = 0;

  constructor(handler: ResponseHandler) {
    this.#handler = handler;
  }

  /**
   * Parses the first `end` bytes.
   *
   * @returns where the response ends in them; -1: it is not complete yet
   * @throws ResponseError
   */
  feed(bytes: Buffer, end: number): number {
    let at = 0;
    while (at < end && this.#state !== 'done') {
      const state = this.#state;
      const isData = state === 'body' || state === 'chunk' || state === 'until-close';
      at = isData ? this.#readData(bytes, at, end) : this.#readLine(bytes, at, end);
    }
    return this.#state === 'done' ? at : -1;
  }

  /** Whether the body has no length, so that it ends with the connection. */
  get endsAtClose(): boolean {
    return this.#state === 'until-close';
  }

  /** Whether the server announced that it would close the connection after more bytes than it has sent. */
  get isShort(): boolean {
    return this.#state === 'body' && !this.keepsAlive;
  }

  #readData(bytes: Buffer, start: number, available: number): number {
    const end = Math.min(available, start + this.#left);
    this.#left -= end - start;
    if (this.#left === 0) this.#state = this.#state === 'chunk' ? 'chunk-end' : 'done';
    this.#handler.onBody(bytes, start, end);
    return end;
  }

  #readLine(bytes: Buffer, start: number, available: number): number {
    const last = Math.min(available, start + MOST_HEAD_BYTES - this.#lineBytes);
    let end = start;
    for (; end < last; end++) {
      const byte = bytes[end] ?? 0;
      if (byte >= SPACE && byte !== DELETE) continue;
      if (byte === LF) break;
      const isLineEnd = byte === CR && (end + 1 === available || bytes[end + 1] === LF);
      if (!isLineEnd && byte !== TAB) throw malformed('control character in a line');
    }
    if (end === last && last < available) throw new ResponseError('head too large');
    const next = Math.min(end + 1, available);
    this.#lineBytes += next - start;
    if (end < available && this.#partial === null) {
      this.#takeLine(bytes, start, end);
      return next;
    }
    if (this.#partial?.at(-1)?.at(-1) === CR && bytes[start] !== LF)
      throw malformed('control character in a line');
    this.#partial ??= [];
    this.#partial.push(Buffer.from(bytes.subarray(start, end)));
    if (end < available) {
      const line = Buffer.concat(this.#partial);
      this.#partial = null;
      this.#takeLine(line, 0, line.length);
    }
    return next;
  }

  /** @param lineFeed position of the LF that ends the line */
  #takeLine(bytes: Buffer, start: number, lineFeed: number): void {
    const end = lineFeed - 1;
    if (end < start || bytes[end] !== CR) throw malformed('a line ends without CR');
    const isEmpty = end === start;
    switch (this.#state) {
      case 'status':
        if (!isEmpty) this.#takeStatus(bytes.toString('latin1', start, end));
        break;
      case 'headers':
        if (isEmpty) this.#endHead();
        else this.#takeHeader(bytes, start, end);
        break;
      case 'chunk-size':
        this.#takeChunkSize(bytes.toString('latin1', start, end));
        break;
      case 'chunk-end':
        if (!isEmpty) throw malformed('a chunk is longer than its size');
        this.#state = 'chunk-size';
        break;
      default:
        if (isEmpty) this.#state = 'done';
        else if (isFraming(usedHeader(bytes, start, nameEnd(bytes, start, end))))
          throw malformed('a trailer sets the length');
    }
  }

  #takeStatus(line: string): void {
    if (!STATUS_LINE.test(line)) throw malformed('invalid status line');
    this.#head.status = Number(line.slice(9, 12));
    this.keepsAlive = line[7] === '1';
    this.#state = 'headers';
  }

  #takeHeader(bytes: Buffer, start: number, end: number): void {
    const colon = nameEnd(bytes, start, end);
    const name = usedHeader(bytes, start, colon);
    if (name === null) return;
    const value = trimmed(bytes, colon + 1, end);
    const head = this.#head;
    switch (name) {
      case 'content-length':
        if (head.length >= 0) throw malformed('duplicate Content-Length');
        if (!/^\d+$/.test(value)) throw malformed('invalid Content-Length');
        head.length = Number(value);
        break;
      case 'transfer-encoding':
        if (this.#isChunked || value.toLowerCase() !== 'chunked')
          throw malformed('unsupported Transfer-Encoding');
        this.#isChunked = true;
        break;
      case 'connection':
        this.#asksToClose ||= /(?:^|,)[ \t]*close[ \t]*(?:,|$)/i.test(value);
        this.keepsAlive ||= /(?:^|,)[ \t]*keep-alive[ \t]*(?:,|$)/i.test(value);
        break;
      case 'content-type':
        head.contentType ||= value;
        break;
      case 'content-encoding':
        head.contentEncoding ||= value;
        break;
      default:
        head.location ||= value;
    }
  }

  #endHead(): void {
    const { status, length } = this.#head;
    if (this.#isChunked && length >= 0) throw malformed('both Content-Length and Transfer-Encoding');
    if (status === 101) throw new ResponseError('closed', 'the server switched to another protocol');
    if (status < 200) {
      this.#head = newHead();
      this.#isChunked = false;
      this.#state = 'status';
      return;
    }
    const hasBody = status !== 204 && status !== 304 && length !== 0;
    this.#lineBytes = 0;
    this.#left = length < 0 ? Number.POSITIVE_INFINITY : length;
    if (!hasBody) this.#state = 'done';
    else if (this.#isChunked) this.#state = 'chunk-size';
    else this.#state = length < 0 ? 'until-close' : 'body';
    if (this.#asksToClose || this.endsAtClose) this.keepsAlive = false;
    this.#handler.onHead(this.#head);
  }

  #takeChunkSize(line: string): void {
    const [digits] = CHUNK_SIZE.exec(line) ?? [];
    if (digits === undefined) throw malformed('invalid chunk size');
    this.#left = Number.parseInt(digits, 16);
    this.#framingBytes += this.#lineBytes - this.#left / 4;
    if (this.#framingBytes > FREE_FRAMING_BYTES) throw malformed('too many tiny chunks');
    this.#lineBytes = 0;
    this.#state = this.#left === 0 ? 'trailers' : 'chunk';
  }
}

const newHead = (): ResponseHead => ({
  status: 0,
  length: -1,
  contentType: '',
  contentEncoding: '',
  location: '',
});

const malformed = (reason: string): ResponseError => new ResponseError('malformed', reason);

const isFraming = (name: string | null): boolean => name === 'content-length' || name === 'transfer-encoding';

/** Position of the colon after the name of a header. */
function nameEnd(bytes: Buffer, start: number, end: number): number {
  let at = start;
  while (at < end && IS_TOKEN[bytes[at] ?? 0] === 1) at++;
  if (at === start || bytes[at] !== COLON) throw malformed('invalid header name');
  return at;
}

/** Compares bytes, so that the other headers need no strings. */
function usedHeader(bytes: Buffer, start: number, end: number): (typeof USED_HEADERS)[number] | null {
  for (const name of USED_HEADERS) {
    if (name.length !== end - start) continue;
    let at = start;
    // The bit 0x20 makes a letter lower case, and is set in "-".
    while (at < end && ((bytes[at] ?? 0) | 0x20) === name.charCodeAt(at - start)) at++;
    if (at === end) return name;
  }
  return null;
}

function trimmed(bytes: Buffer, from: number, to: number): string {
  let start = from;
  let end = to;
  while (start < end && (bytes[start] ?? 0) <= SPACE) start++;
  while (end > start && (bytes[end - 1] ?? 0) <= SPACE) end--;
  return bytes.toString('latin1', start, end);
}
