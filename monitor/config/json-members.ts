import { BYTES, Tokenizer } from '../../common/json/tokenizer.ts';

const { CLOSE_ARRAY, CLOSE_OBJECT, COMMA, OPEN_ARRAY, OPEN_OBJECT, QUOTE } = BYTES;

/** One `"key": value` of the outermost object. */
export interface JsonMember {
  readonly key: string;
  readonly value: unknown;
  /** The line of the key, counted from 1. */
  readonly line: number;
}

/** A syntax error with its position. Quotes at most one character of the file, which may hold a password. */
export class JsonSyntaxError extends Error {
  override readonly name = 'JsonSyntaxError';
  readonly line: number;
  readonly column: number;

  constructor(message: string, line: number, column: number) {
    super(message);
    this.line = line;
    this.column = column;
  }
}

/**
 * Returns the members of a JSON object in file order, including duplicates. `JSON.parse` is not enough: it drops
 * duplicate keys, gives no line for a key, and for a short text no line for the error.
 *
 * @throws {JsonSyntaxError} if `text` is not JSON or not an object.
 */
export function jsonMembers(text: string): JsonMember[] {
  const tokens = new ValidatingTokenizer(Buffer.from(text));
  const members: JsonMember[] = [];
  let key = tokens.firstKey('a "{", because the file must hold one JSON object');
  for (; key !== null; key = tokens.nextKey()) {
    const { line } = tokens.position(tokens.scalarStart);
    members.push({ key, value: tokens.value(), line });
  }
  if (tokens.peek() !== undefined) throw tokens.error('the end of the file');
  return members;
}

/** Matches a string up to its closing quote or its first invalid character. */
const VALID_STRING_PART = /"[ !#-[\]-\xff]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[ !#-[\]-\xff]*)*/y;
const NUMBER_OR_LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** Validates every token, and words its errors for someone who edits the file by hand. */
class ValidatingTokenizer extends Tokenizer {
  /** One character per byte, so that offsets are the same in both. */
  readonly #latin1 = this.bytes.toString('latin1');
  /** Offset of the last key or scalar value. */
  scalarStart = 0;

  /** Reads one value without recursion, so that deep nesting cannot overflow the stack. */
  value(): unknown {
    const start = this.at;
    const closers: number[] = [];
    do {
      const closer = this.#enter();
      if (closer !== null) closers.push(closer);
      else while (closers.length > 0 && !this.#hasNext(closers.at(-1))) closers.pop();
    } while (closers.length > 0);
    return JSON.parse(this.bytes.toString('utf8', start, this.at));
  }

  override skipScalar(): void {
    const isString = this.peek() === QUOTE;
    const pattern = isString ? VALID_STRING_PART : NUMBER_OR_LITERAL;
    this.scalarStart = this.at;
    pattern.lastIndex = this.at;
    if (!pattern.test(this.#latin1)) throw this.error('a value');
    this.at = pattern.lastIndex;
    if (!isString) return;
    if (this.bytes[this.at] !== QUOTE) throw this.#syntaxError(stringProblem(this.#character()));
    this.at++;
  }

  override error(expected: string): JsonSyntaxError {
    const character = this.#character();
    if (expected === 'a key' && character === '}')
      return this.#syntaxError('the comma before this "}" must be deleted');
    const wanted = expected === 'a key' ? 'a key in double quotes' : expected;
    const found = character === '' ? 'the end of the file' : printable(character);
    return this.#syntaxError(`expected ${wanted}, found ${found}${hintFor(character)}`);
  }

  position(at: number): { line: number; column: number } {
    const before = this.bytes.toString('utf8', 0, at);
    return { line: before.split('\n').length, column: before.length - before.lastIndexOf('\n') };
  }

  /** Enters a non-empty object or array and returns its closing bracket, or skips any other value. */
  #enter(): number | null {
    if (this.peek() === OPEN_OBJECT) return this.firstKey() === null ? null : CLOSE_OBJECT;
    if (this.accept(OPEN_ARRAY)) return this.accept(CLOSE_ARRAY) ? null : CLOSE_ARRAY;
    this.skipScalar();
    return null;
  }

  /** Moves to the next member, or past the closing bracket. */
  #hasNext(closer: number | undefined): boolean {
    if (closer === CLOSE_OBJECT) return this.nextKey() !== null;
    if (this.accept(CLOSE_ARRAY)) return false;
    this.expect(COMMA, '"," or "]"');
    return true;
  }

  #character(): string {
    const [character = ''] = this.bytes.toString('utf8', this.at, this.at + 4);
    return character;
  }

  #syntaxError(message: string): JsonSyntaxError {
    const { line, column } = this.position(this.at);
    return new JsonSyntaxError(message, line, column);
  }
}

function stringProblem(character: string): string {
  if (character === '') return 'the file ends within a string: a double quote is missing';
  if (character === '\\') return 'a backslash in a string must be written twice: \\\\';
  if (character === '\t') return 'a tab in a string must be written as \\t';
  if (character === '\n' || character === '\r')
    return 'the line ends within a string: a double quote is missing';
  return `a string cannot contain the character ${printable(character)}`;
}

/** Shows spaces and invisible characters by their code point. */
function printable(character: string): string {
  if (!/[\p{Z}\p{C}]/u.test(character)) return JSON.stringify(character);
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}

/** Explains the two common mistakes: comments and the wrong kind of quotes. */
function hintFor(character: string): string {
  if (/[#/]/.test(character)) return '; JSON has no comments';
  return /['`‘’“”„«]/.test(character) ? '; strings need straight double quotes: "' : '';
}
