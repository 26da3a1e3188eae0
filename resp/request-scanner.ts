// Finds the ends of requests, and refuses those that must not be parsed.
//
// A request is untrusted input. `*1000000000` is eleven bytes, for which a naive parser allocates
// an array of a billion elements. So the stream is first scanned here, by a state machine that
// keeps a few numbers and no bytes: it reads the header lines, skips the bodies, and reports where
// each request ends. What has passed it is divided into arguments without any check.
//
//              ┌──────────────── last argument: 'multibulk' ────────────────┐
//              ▼                                                            │
//   start ──'*'──▶ arrayLength ──▶ bulkLength ──▶ bulkBytes ──more left──▶ bulkLength
//     └──other──▶ inline ──LF──▶ start: 'inline'
//
// Every state survives the end of a chunk, so a request may arrive in pieces of any size, and no
// byte is scanned again for a later one. The result does not depend on how the stream was cut.
//
// The scanner does not check the line feed after a length, nor the two bytes after a bulk: Redis
// skips them unchecked, too.
//
// Limits and error texts follow Redis 7.2:
// https://redis.io/docs/latest/develop/reference/protocol-spec/

/** The largest sizes of a request. All are inclusive; exceeding one is a protocol error. */
export interface RequestLimits {
  /** Arguments of one request, the command's name included. */
  readonly argumentsMax: number;
  /**
   * Bytes of one multibulk request on the wire, including headers and line ends. A bulk whose
   * header announces more is refused before a byte of it is stored.
   */
  readonly commandBytesMax: number;
  /** Bytes of an inline request, without its line feed. */
  readonly inlineBytesMax: number;
  /** Bytes of a `*n` or `$n` line, without its line end. */
  readonly headerBytesMax: number;
  /** Arguments of one request while the client has not authenticated. */
  readonly unauthenticatedArgumentsMax: number;
  /** Bytes of one argument while the client has not authenticated. */
  readonly unauthenticatedBulkBytesMax: number;
}

export const defaultRequestLimits: RequestLimits = Object.freeze({
  // Redis' limit up to 6.2. Later versions accept any 31-bit count.
  argumentsMax: 1024 * 1024,
  // A command must also be sent to the followers and written to the log in one piece.
  commandBytesMax: 64 * 1024 * 1024,
  // PROTO_INLINE_MAX_SIZE of Redis, for both kinds of lines.
  inlineBytesMax: 64 * 1024,
  headerBytesMax: 64 * 1024,
  // Redis' limits. Enough for HELLO 3 AUTH user password SETNAME name.
  unauthenticatedArgumentsMax: 10,
  unauthenticatedBulkBytesMax: 16 * 1024,
});

/** The part of a request that is being scanned. `start`: between two requests. */
export type ScanState = 'start' | 'inline' | 'arrayLength' | 'bulkLength' | 'bulkBytes';

/**
 * Why `scan` returned.
 *
 * - `multibulk`: a request of at least one argument ends at `position`.
 * - `inline`: a line ends at `position`, its line feed included.
 * - `ignored`: `*0` or a negative count ended at `position`: a request without a command.
 * - `needMore`: the chunk is used up.
 * - `error`: the stream cannot be parsed any further; `error` says why.
 */
export type ScanEvent = 'multibulk' | 'inline' | 'ignored' | 'needMore' | 'error';

const asterisk = 0x2a;
const dollar = 0x24;
const minus = 0x2d;
const digitZero = 0x30;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;

/** Lengths of so many digits are small integers to V8. */
const plainDigitsMax = 8;

/** The digits of a length have not begun. */
const noDigits = -1;

/**
 * Larger magnitudes cannot be represented exactly, and are refused. Redis reads 64 bits, but of
 * those values it only accepts negative counts, which it ignores.
 */
const lengthMagnitudeMax = Number.MAX_SAFE_INTEGER;

/** Scans the stream of requests of one connection. */
export class RequestScanner {
  /**
   * Whether the two limits for unauthenticated clients are lifted. It is read when a header line is
   * complete, so a change applies from the next header on.
   */
  authenticated = false;

  readonly #limits: RequestLimits;

  #state: ScanState = 'start';
  #position = 0;
  #error: string | undefined;

  // The current line: an inline request, or a header up to its line feed.
  /** Bytes so far, including the type byte and excluding the line end. */
  #lineBytes = 0;
  /** The carriage return of a header was read, but not the byte after it. */
  #awaitsLineFeed = false;
  #isNegative = false;
  /** `noDigits`, the number read so far, or NaN when the line is not a number. */
  #magnitude = noDigits;

  // The current multibulk request. Invariant: in bulkLength and bulkBytes, argumentsLeft > 0.
  #argumentsLeft = 0;
  /** Bytes of the current bulk that are still to be skipped, including its line end. */
  #bulkBytesLeft = 0;
  /** Size of the request as announced so far: complete headers and the bulks that they announce. */
  #commandBytes = 0;

  constructor(limits: RequestLimits = defaultRequestLimits) {
    this.#limits = limits;
  }

  get state(): ScanState {
    return this.#state;
  }

  /** Offset in the chunk of the last `scan`, after the last byte used. */
  get position(): number {
    return this.#position;
  }

  /** Bytes that were announced and have not arrived. */
  get bytesToCome(): number {
    return this.#state === 'bulkBytes' ? this.#bulkBytesLeft : 0;
  }

  /** The error in Redis' words, as in `Protocol error: invalid bulk length`. Once set, it stays. */
  get error(): string | undefined {
    return this.#error;
  }

  /**
   * Continues at offset `from` until a request or the chunk ends.
   *
   * Call it with the same chunk and `position` after any event but `needMore` and `error`, and with
   * the next chunk and 0 after `needMore`. After `error` it always returns `error`.
   */
  scan(chunk: Buffer, from: number): ScanEvent {
    if (this.#error !== undefined) return 'error';
    this.#position = from;
    while (this.#position < chunk.length) {
      switch (this.#state) {
        case 'start':
          if (this.#passPlainRequest(chunk)) return 'multibulk';
          this.#commandBytes = 0;
          this.#beginLine(chunk[this.#position] === asterisk ? 'arrayLength' : 'inline');
          break;

        case 'inline':
          if (this.#passInlineLine(chunk)) return 'inline';
          break;

        case 'arrayLength':
          if (this.#passHeader(chunk) && this.#onArrayLength() === 'ignored') return 'ignored';
          break;

        case 'bulkLength':
          if (this.#lineBytes === 0 && chunk[this.#position] !== dollar) {
            const found = describeByte(chunk[this.#position]!);
            this.#error = `Protocol error: expected '$', got '${found}'`;
          } else if (this.#passHeader(chunk)) {
            this.#onBulkLength();
          }
          break;

        case 'bulkBytes':
          if (this.#passBulkBytes(chunk)) return 'multibulk';
          break;

        default:
          unreachable(this.#state);
      }
      if (this.#error !== undefined) return 'error';
    }
    return 'needMore';
  }

  /** For any other request it returns false and has changed nothing. */
  #passPlainRequest(chunk: Buffer): boolean {
    if (!this.authenticated) return false;
    const end = plainRequestEnd(chunk, this.#position, chunk.length, this.#limits);
    if (end < 0) return false;
    this.#position = end;
    return true;
  }

  #beginLine(state: 'inline' | 'arrayLength' | 'bulkLength'): void {
    this.#state = state;
    this.#lineBytes = 0;
    this.#awaitsLineFeed = false;
    this.#isNegative = false;
    this.#magnitude = noDigits;
  }

  /** Returns true when the line feed was reached. */
  #passInlineLine(chunk: Buffer): boolean {
    const start = this.#position;
    const end = chunk.indexOf(lineFeed, start);
    this.#position = end === -1 ? chunk.length : end + 1;
    this.#lineBytes += (end === -1 ? chunk.length : end) - start;
    if (this.#lineBytes > this.#limits.inlineBytesMax) {
      this.#error = 'Protocol error: too big inline request';
      return false;
    }
    if (end === -1) return false;
    this.#state = 'start';
    return true;
  }

  /**
   * Returns true when a header and its line end were read; `#length()` is then its value.
   *
   * This loop reads every header byte of every request, so the fields that it needs are local
   * variables.
   */
  #passHeader(chunk: Buffer): boolean {
    let position = this.#position;
    if (!this.#awaitsLineFeed) {
      const start = position;
      // The type byte begins the line and is not part of the number.
      if (this.#lineBytes === 0) position += 1;
      let magnitude = this.#magnitude;
      while (position < chunk.length) {
        const byte = chunk[position]!;
        if (byte === carriageReturn) {
          this.#awaitsLineFeed = true;
          break;
        }
        const digit = byte - digitZero;
        if (digit >= 0 && digit <= 9) {
          // Digits after a leading zero are not a number.
          if (magnitude === noDigits) magnitude = digit;
          else magnitude = magnitude === 0 ? Number.NaN : magnitude * 10 + digit;
        } else if (byte === minus && magnitude === noDigits && !this.#isNegative) {
          this.#isNegative = true;
        } else {
          magnitude = Number.NaN;
        }
        position += 1;
      }
      this.#magnitude = magnitude;
      this.#lineBytes += position - start;
      if (this.#awaitsLineFeed) position += 1;
      this.#position = position;
      if (this.#lineBytes > this.#limits.headerBytesMax) {
        this.#error =
          this.#state === 'arrayLength'
            ? 'Protocol error: too big mbulk count string'
            : 'Protocol error: too big bulk count string';
        return false;
      }
    }
    if (!this.#awaitsLineFeed || position >= chunk.length) return false;
    this.#position = position + 1;
    this.#commandBytes += this.#lineBytes + 2;
    return true;
  }

  /** The value of the header, or NaN where Redis' string2ll refuses it: `+1`, `01`, `-0`, ` 1`. */
  #length(): number {
    const magnitude = this.#magnitude;
    if (magnitude === noDigits || magnitude > lengthMagnitudeMax) return Number.NaN;
    if (!this.#isNegative) return magnitude;
    return magnitude === 0 ? Number.NaN : -magnitude;
  }

  #onArrayLength(): 'ignored' | 'goOn' {
    const length = this.#length();
    if (!(length <= this.#limits.argumentsMax)) {
      this.#error = 'Protocol error: invalid multibulk length';
    } else if (length > this.#limits.unauthenticatedArgumentsMax && !this.authenticated) {
      this.#error = 'Protocol error: unauthenticated multibulk length';
    } else if (length <= 0) {
      this.#state = 'start';
      return 'ignored';
    } else {
      this.#argumentsLeft = length;
      this.#beginLine('bulkLength');
    }
    return 'goOn';
  }

  #onBulkLength(): void {
    const length = this.#length();
    const commandBytes = this.#commandBytes + length + 2;
    if (!(length >= 0) || commandBytes > this.#limits.commandBytesMax) {
      this.#error = 'Protocol error: invalid bulk length';
    } else if (length > this.#limits.unauthenticatedBulkBytesMax && !this.authenticated) {
      this.#error = 'Protocol error: unauthenticated bulk length';
    } else {
      this.#commandBytes = commandBytes;
      this.#bulkBytesLeft = length + 2;
      this.#state = 'bulkBytes';
    }
  }

  /** Returns true when the last bulk of the request was skipped. */
  #passBulkBytes(chunk: Buffer): boolean {
    const available = chunk.length - this.#position;
    if (available < this.#bulkBytesLeft) {
      this.#bulkBytesLeft -= available;
      this.#position = chunk.length;
      return false;
    }
    this.#position += this.#bulkBytesLeft;
    this.#argumentsLeft -= 1;
    if (this.#argumentsLeft > 0) {
      this.#beginLine('bulkLength');
      return false;
    }
    this.#state = 'start';
    return true;
  }
}

/**
 * The end of the request at `start`, if it is complete before `end`, within the limits for
 * authenticated clients and written as clients write it, which nearly all are. Otherwise -1: only
 * the state machine refuses a request. A caller that has checked the bytes before `from` gives the
 * number of arguments that follow.
 */
export function plainRequestEnd(
  chunk: Buffer,
  start: number,
  end: number,
  limits: RequestLimits,
  from = start,
  headers = 1,
): number {
  if (chunk[start] !== asterisk) return -1;
  let at = from;
  // The first header has the number of the others.
  for (let headersLeft = headers; headersLeft > 0; headersLeft--) {
    const lineStart = at;
    const isFirst = lineStart === start;
    if (at >= end || (!isFirst && chunk[at] !== dollar)) return -1;
    const digitsEnd = Math.min(end, at + 1 + plainDigitsMax);
    let value = 0;
    for (at++; at < digitsEnd; at++) {
      const digit = chunk[at]! - digitZero;
      if (digit < 0 || digit > 9) break;
      value = value * 10 + digit;
    }
    const lineBytes = at - lineStart;
    if (at === end || chunk[at] !== carriageReturn) return -1;
    if (lineBytes === 1 || lineBytes > limits.headerBytesMax) return -1;
    if (lineBytes > 2 && chunk[lineStart + 1] === digitZero) return -1;
    if (isFirst && (value === 0 || value > limits.argumentsMax)) return -1;
    if (isFirst) headersLeft += value;
    at += isFirst ? 2 : value + 4;
  }
  return at > end || at - start > limits.commandBytesMax ? -1 : at;
}

/** The byte as it is shown in an error. Like Redis, this prints line ends as spaces. */
function describeByte(byte: number): string {
  if (byte === carriageReturn || byte === lineFeed) return ' ';
  if (byte >= 0x20 && byte < 0x7f) return String.fromCharCode(byte);
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}

function unreachable(state: never): never {
  throw new Error(`Cannot scan in state "${state}"`);
}
