// A script that was compiled, and those that were compiled before.

import { createHash } from 'node:crypto';
import {
  compile,
  hashedLengthMax,
  LuaSyntaxError,
  type Prototype,
  type TokenCount,
} from '../../lua/index.js';
import { type ErrorReply, errorReply } from '../../resp/internal.js';
import { readableText } from './conversions.js';

export interface Script {
  readonly sha1: string;
  /** Its bytes, each as a character. */
  readonly source: string;
  readonly prototype: Prototype;
  readonly tokenCount: number;
  /** Undefined without a first line that says so: then the script may do everything. */
  readonly flags: ReadonlySet<string> | undefined;
}

/** In the order in which FUNCTION LIST shows them. */
export const scriptFlags: readonly string[] = [
  'no-writes',
  'allow-oom',
  'allow-stale',
  'no-cluster',
  'allow-cross-slot-keys',
];

/** Compiled scripts are kept by their text. No result depends on it. */
const keptMax = 1000;
const keptBytesMax = 16 * 1024 * 1024;
/** A step takes some 200 bytes. */
const keptStepsMax = 500_000;

/**
 * The key of a script in a map. V8 hashes long strings by their length alone, so these go by their
 * digest, behind a character that no source has.
 */
export function keyOfSource(source: string, sha1?: string): string {
  return source.length <= hashedLengthMax ? source : `\u0100${sha1 ?? digestOf(source)}`;
}

function digestOf(source: string): string {
  return createHash('sha1').update(source, 'latin1').digest('hex');
}

export class ScriptCache {
  #scripts = new Map<string, Script>();
  #bytes = 0;
  #steps = 0;

  /**
   * An error when it is no valid script. `key`: of `keyOfSource`. `isCorrected`: the group has
   * `correctedLua`, and keeps it. `count` is set whether or not the script was cached.
   */
  get(key: string, source: string, isCorrected: boolean, count: TokenCount): Script | ErrorReply {
    const known = this.#scripts.get(key);
    if (known !== undefined) {
      count.tokens = known.tokenCount;
      return known;
    }
    const script = read(source, isCorrected, count);
    if ('kind' in script) return script;
    const { stepCount } = script.prototype;
    this.#bytes += source.length;
    this.#steps += stepCount;
    const isFull = this.#bytes > keptBytesMax || this.#steps > keptStepsMax;
    if (isFull || this.#scripts.size >= keptMax) {
      this.#scripts = new Map();
      this.#bytes = source.length;
      this.#steps = stepCount;
    }
    this.#scripts.set(key, script);
    return script;
  }
}

function read(source: string, isCorrected: boolean, count: TokenCount): Script | ErrorReply {
  const header = readHeader(source, isCorrected);
  if ('kind' in header) return header;
  try {
    const prototype = compile(source.slice(header.length), '@user_script', count);
    const { flags } = header;
    return { sha1: digestOf(source), source, prototype, tokenCount: count.tokens, flags };
  } catch (error) {
    if (!(error instanceof LuaSyntaxError)) throw error;
    return errorReply(`ERR Error compiling script (new function): ${readableText(error.text)}`);
  }
}

/**
 * `#!lua flags=no-writes,allow-oom` on the first line. `mayBeEmpty`: there may be no flags behind
 * `flags=`.
 */
export function readHeader(
  source: string,
  mayBeEmpty = true,
): ErrorReply | { readonly length: number; readonly flags: ReadonlySet<string> | undefined } {
  if (!source.startsWith('#!')) return { length: 0, flags: undefined };
  const length = source.indexOf('\n');
  if (length < 0) return errorReply('ERR Invalid script shebang');
  const [engine = '', ...options] = source.slice(0, length).split(/\s+/).filter(Boolean);
  if (engine !== '#!lua') {
    return errorReply(`ERR Unexpected engine in script shebang: ${readableText(engine)}`);
  }
  const flags = new Set<string>();
  for (const option of options) {
    if (!option.startsWith('flags=')) {
      return errorReply(`ERR Unknown lua shebang option: ${readableText(option)}`);
    }
    const listed = option.slice('flags='.length);
    if (listed === '' && mayBeEmpty) continue;
    for (const flag of listed.split(',')) {
      if (!scriptFlags.includes(flag)) {
        return errorReply(`ERR Unexpected flag in script shebang: ${readableText(flag)}`);
      }
      flags.add(flag);
    }
  }
  return { length, flags };
}
