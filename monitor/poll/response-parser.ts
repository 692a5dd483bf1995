import { ResponseError } from './fetch-failure.ts';

/** The parts of a response head that polls use. A missing header is an empty string. */
export class ResponseHead {
  status = 0;
  /** Content-Length, or -1 if there is none. */
  length = -1;
  contentType = '';
  contentEncoding = '';
  location = '';
  date = '';
  etag = '';
}

/** Both methods may throw to abort the response. */
export interface ResponseHandler {
  onHead(head: Readonly<ResponseHead>): void;
  /** The bytes are valid only during the call. */
  onBody(bytes: Buffer, start: number, end: number): void;
}

/** Applies to the head with its interim responses, to the trailers, and to each chunk header. */
export const MAX_HEAD_BYTES = 16_384;

/**
 * Chunk headers may use this many bytes plus a quarter of the body. Millions of tiny chunks cost too much
 * CPU.
 */
const FREE_FRAMING_BYTES = 262_144;

type State =
  'status' | 'headers' | 'body' | 'until-close' | 'chunk-size' | 'chunk' | 'chunk-end' | 'trailers' | 'done';

/** Bytes decoded at a time to find the end of a head or of a chunk header. */
const HEAD_WINDOW = 512;
const CHUNK_WINDOW = 32;

/** Go allows spaces in a name, which is then not a name that it knows. */
const NAME = "[!#$%&'*+.^_`|~0-9A-Za-z-][ !#$%&'*+.^_`|~0-9A-Za-z-]*";
const TEXT = String.raw`[\t -~\x80-\xff]*`;
const EOL = String.raw`\r?\n`;
const USED_HEADERS =
  'content-type|content-length|connection|content-encoding|transfer-encoding|location|date|etag';

const STATUS_LINE = /HTTP\/(\d\.\d) +([1-9]\d\d)(?: [^\n]*|\r)?\n/y;
const CHUNK_LINE = /([0-9A-Fa-f]{1,16})[ \t]*(?:;[^\r\n]*)?\r?\n/y;
const EMPTY_LINE = /\r?\n/y;

/** Skips the headers that polls ignore, then matches a used header or the empty line, if one follows. */
const NEXT_HEADER = new RegExp(
  `(?:(?!(?:${USED_HEADERS}):)${NAME}:${TEXT}${EOL})*(?:(${USED_HEADERS}):(${TEXT})${EOL}|(${EOL}))?`,
  'iy',
);

/** A line that continues the previous header. */
const FOLDED_LINE = new RegExp(String.raw`([ \t]${TEXT})${EOL}`, 'y');

/**
 * Parses one HTTP/1.1 response to a GET request (RFC 9112), however its bytes are split. It accepts what Go's
 * client accepts, such as bare LF and folded headers. A connection carries only the polls of one URL, so no
 * other response can be smuggled into it.
 */
export class ResponseParser {
  /** True if the server keeps the connection open after this response. */
  keepsAlive = false;
  readonly #handler: ResponseHandler;
  #state: State = 'status';
  #head = new ResponseHead();
  #isHttp10 = false;
  /** The last header if polls use it, or else empty. It is evaluated once no further line can continue it. */
  #headerName = '';
  #headerValue = '';
  #isChunked = false;
  #hasCloseHeader = false;
  /** The start of a line whose end has not arrived. */
  #partial = '';
  /** Bytes of lines read so far, counted against `MAX_HEAD_BYTES`. */
  #lineBytes = 0;
  #framingBytes = 0;
  /** Bytes left of the body, or of the current chunk. */
  #left = 0;

  constructor(handler: ResponseHandler) {
    this.#handler = handler;
  }

  /**
   * Parses the first `end` bytes.
   * @returns the offset at which the response ends, or -1 if it is incomplete
   * @throws ResponseError
   */
  feed(bytes: Buffer, end: number): number {
    let at = 0;
    while (at < end && this.#state !== 'done') {
      at = this.#isInData ? this.#readData(bytes, at, end) : this.#readLines(bytes, at, end);
    }
    return this.#state === 'done' ? at : -1;
  }

  /** True if the body has no length and ends when the connection closes. */
  get endsAtClose(): boolean {
    return this.#state === 'until-close';
  }

  /** True if a response that closes its connection has delivered fewer bytes than its Content-Length. */
  get isTruncated(): boolean {
    return this.#state === 'body' && !this.keepsAlive;
  }

  get #isInData(): boolean {
    return this.#state === 'body' || this.#state === 'chunk' || this.#state === 'until-close';
  }

  #readData(bytes: Buffer, start: number, available: number): number {
    const end = Math.min(available, start + this.#left) | 0;
    this.#left -= end - start;
    if (this.#left === 0) this.#state = this.#state === 'chunk' ? 'chunk-end' : 'done';
    this.#handler.onBody(bytes, start, end);
    return end;
  }

  #readLines(bytes: Buffer, start: number, available: number): number {
    const window = this.#state === 'status' || this.#state === 'headers' ? HEAD_WINDOW : CHUNK_WINDOW;
    const end = Math.min(available, start + window);
    const arrived = bytes.toString('latin1', start, end);
    const text = this.#partial + arrived;
    let at = 0;
    // A line that arrives byte by byte is searched only once.
    let hasLine = this.#partial === '' || arrived.includes('\n');
    while (hasLine && !this.#isInData && this.#state !== 'done') {
      const next = this.#parseLines(text, at);
      hasLine = next > at;
      at = next;
      if (!hasLine && text.includes('\n', at)) throw malformed(`invalid line in ${this.#state}`);
    }
    this.#partial = hasLine ? '' : text.slice(at);
    if (this.#lineBytes + this.#partial.length > MAX_HEAD_BYTES) throw new ResponseError('head too large');
    return hasLine ? end - (text.length - at) : end;
  }

  /** Returns the end of the parsed lines, or `at` if the next line is incomplete or invalid. */
  #parseLines(text: string, at: number): number {
    const state = this.#state;
    if (state === 'headers' || state === 'trailers') return this.#parseHeaders(text, at);
    if (state === 'status' && !'H\r\n'.includes(text[at] ?? '')) throw malformed('not HTTP');
    const isEmpty = state === 'chunk-end' || (state === 'status' && text[at] !== 'H');
    const pattern = isEmpty ? EMPTY_LINE : state === 'status' ? STATUS_LINE : CHUNK_LINE;
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match === null) return at;
    const end = this.#count(at, pattern.lastIndex);
    const first = match[1] ?? '';
    if (state === 'chunk-end') this.#state = 'chunk-size';
    else if (state === 'chunk-size') this.#parseChunkSize(first);
    else if (!isEmpty) {
      this.#head.status = Number(match[2]);
      this.#isHttp10 = first < '1.1';
      this.keepsAlive = !this.#isHttp10;
      this.#state = 'headers';
    }
    return end;
  }

  #parseHeaders(text: string, at: number): number {
    const isFolded = text[at] === ' ' || text[at] === '\t';
    const pattern = isFolded ? FOLDED_LINE : NEXT_HEADER;
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match === null || pattern.lastIndex === at) return at;
    const end = this.#count(at, pattern.lastIndex);
    const isLast = match[3] !== undefined;
    if (this.#state === 'trailers') {
      if (isLast) this.#state = 'done';
    } else if (isFolded) this.#headerValue = trimBlanks(`${this.#headerValue} ${trimBlanks(match[1] ?? '')}`);
    else {
      this.#useHeader(this.#headerName, this.#headerValue);
      this.#headerName = match[1]?.toLowerCase() ?? '';
      this.#headerValue = trimBlanks(match[2] ?? '');
      if (isLast) this.#endHead();
    }
    return end;
  }

  #count(start: number, end: number): number {
    this.#lineBytes += end - start;
    if (this.#lineBytes > MAX_HEAD_BYTES) throw new ResponseError('head too large');
    return end;
  }

  #useHeader(name: string, value: string): void {
    const head = this.#head;
    switch (name) {
      case 'content-length':
        // Go ignores an empty one.
        if (value === '') break;
        if (!/^\d+$/.test(value)) throw malformed('invalid Content-Length');
        if (head.length >= 0 && head.length !== Number(value)) throw malformed('conflicting Content-Length');
        head.length = Number(value);
        break;
      case 'transfer-encoding':
        if (!this.#isChunked && value.toLowerCase() === 'chunked') this.#isChunked = true;
        else if (!this.#isHttp10) throw malformed('unsupported Transfer-Encoding');
        break;
      case 'connection':
        this.#hasCloseHeader ||= value !== 'keep-alive' && /(?:^|,)[ \t]*close[ \t]*(?:,|$)/i.test(value);
        this.keepsAlive ||= /(?:^|,)[ \t]*keep-alive[ \t]*(?:,|$)/i.test(value);
        break;
      case 'content-type':
        head.contentType ||= value;
        break;
      case 'content-encoding':
        head.contentEncoding ||= value;
        break;
      case 'location':
        head.location ||= value;
        break;
      case 'etag':
        head.etag ||= value;
        break;
      case 'date':
        head.date ||= value;
    }
  }

  #endHead(): void {
    // Chunks overrule a length, and the connection is then not reused (RFC 9112, 6.3).
    if (this.#isChunked && this.#head.length >= 0) {
      this.#head.length = -1;
      this.#hasCloseHeader = true;
    }
    const { status, length } = this.#head;
    if (status === 101) throw new ResponseError('closed', 'the server switched to another protocol');
    if (status < 200) {
      this.#head = new ResponseHead();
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
    if (this.#hasCloseHeader || this.endsAtClose) this.keepsAlive = false;
    this.#handler.onHead(this.#head);
  }

  #parseChunkSize(digits: string): void {
    this.#left = Number.parseInt(digits, 16);
    this.#framingBytes += this.#lineBytes - this.#left / 4;
    if (this.#framingBytes > FREE_FRAMING_BYTES) throw malformed('too many tiny chunks');
    this.#lineBytes = 0;
    this.#state = this.#left === 0 ? 'trailers' : 'chunk';
  }
}

const malformed = (reason: string): ResponseError => new ResponseError('malformed', reason);

/** Unlike `trim`, this keeps the byte 0xa0. */
function trimBlanks(value: string): string {
  let start = 0;
  let end = value.length;
  while (start < end && value.charCodeAt(start) <= 0x20) start++;
  while (end > start && value.charCodeAt(end - 1) <= 0x20) end--;
  return value.slice(start, end);
}
