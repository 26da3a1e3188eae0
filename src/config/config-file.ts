// Configuration files with a line `name value` for each option, as in redis.conf.
//
//   # who may connect
//   bind 10.0.0.1
//   requirepass "with blanks and \x22quotes\x22"

import fs from 'node:fs';
import { splitInlineCommand } from '../../resp/internal.js';
import { DirectoryError, decodeText } from '../disk/index.js';
import { optionRows, redisParameters } from '../options/index.js';
import { suggestion } from './nearest-name.js';

export interface ConfigLine {
  /** `path:number`. */
  readonly where: string;
  /** Empty when there is a problem. */
  readonly words: readonly string[];
  readonly problem?: string;
}

/**
 * The values in a file, as they are written. Throws `DirectoryError` with the file and the line.
 */
export function readConfigFile(path: string): Map<string, string> {
  return parseConfig(readConfigText(path), path);
}

/** Throws `DirectoryError`. */
export function readConfigText(path: string): string {
  try {
    return decodeText(fs.readFileSync(path));
  } catch (cause) {
    throw new DirectoryError(`Cannot read the config file "${path}": ${(cause as Error).message}`, {
      cause,
    });
  }
}

export function parseConfig(text: string, path: string): Map<string, string> {
  const given = new Map<string, string>();
  for (const line of configLines(text, path)) {
    const problem = line.problem ?? addOption(given, line.words);
    if (problem !== undefined) throw new DirectoryError(`${line.where}: ${problem}`);
  }
  return given;
}

/** Without blank lines and comments. */
export function configLines(text: string, path: string): ConfigLine[] {
  return text.split(/\r\n?|\n/).flatMap((line, at): ConfigLine | [] => {
    const trimmed = line.trim();
    if (trimmed === '' || trimmed.startsWith('#')) return [];
    const where = `${path}:${at + 1}`;
    const words = wordsOf(withPlainSpaces(trimmed));
    if (words === undefined) return { where, words: [], problem: 'unbalanced quotes' };
    if (words.some((word) => word.includes('\uFFFD'))) {
      return { where, words: [], problem: 'the line is not UTF-8' };
    }
    return { where, words };
  });
}

/** Names whose values may contain any character: passwords, users and paths. */
const takesAnyText = /^\S*(pass|secret|auth|user|file|filename|dir|dirname|include|hook)[ \t]/i;

/**
 * Text that is copied from a web page has non-breaking spaces. Outside quotes they separate words,
 * except in a password or path that follows its name after an ordinary space, as Redis reads it.
 */
function withPlainSpaces(line: string): string {
  if (takesAnyText.test(line)) return line;
  return line.replace(/("(?:\\.|[^"\\])*"|'(?:\\'|[^'])*')|\p{Zs}/gu, (_, quoted) => quoted ?? ' ');
}

/** A `#` after a value starts a comment if it stands alone and outside quotes. */
function wordsOf(line: string): string[] | undefined {
  const split = (text: string) => splitInlineCommand(Buffer.from(text))?.map(String);
  for (const { index } of line.matchAll(/\s#(?=\s|$)/g)) {
    const words = split(line.slice(0, index));
    if (words !== undefined && words.length >= 2) return words;
  }
  return split(line);
}

/** Later lines win, as in Redis. Returns what is wrong with the line, if anything. */
export function addOption(
  given: Map<string, string>,
  words: readonly string[],
): string | undefined {
  const name = words[0]!.toLowerCase();
  const row = optionRows.get(name);
  if (row === undefined) {
    const ofRedis = redisParameters.get(name);
    const advice =
      ofRedis === undefined
        ? suggestion(name, optionRows.keys())
        : `, only in Redis. ${ofRedis.meaning}`;
    return `there is no option "${words[0]}"${advice}`;
  }
  // `1 GB` is a single value, too.
  const isOneWord = row.isList !== true && row.type !== 'memory';
  if (words.length < 2 || (words.length > 2 && isOneWord)) {
    return `expected \`${name} value\`, quoted if it has spaces`;
  }
  const value = words.slice(1).join(' ');
  // Each class of clients may have a line of its own.
  const earlier = row.type === 'outputLimits' ? given.get(name) : undefined;
  given.set(name, earlier === undefined ? value : `${earlier} ${value}`);
  return undefined;
}
