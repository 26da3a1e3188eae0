// Configuration files with a line `name value` for each option, as in redis.conf.
//
//   # who may connect
//   bind 10.0.0.1
//   requirepass "with blanks and \x22quotes\x22"

import fs from 'node:fs';
import { splitInlineCommand } from '../../resp/index.js';
import { DirectoryError, decodeText } from '../disk/index.js';
import { optionRows, redisParameters } from '../options/index.js';
import { suggestion } from './nearest-name.js';

/**
 * The values in a file, as they are written. Throws `DirectoryError` with the file and the line.
 */
export function readConfigFile(path: string): Map<string, string> {
  let text: string;
  try {
    text = decodeText(fs.readFileSync(path));
  } catch (cause) {
    throw new DirectoryError(`Cannot read the config file "${path}": ${(cause as Error).message}`, {
      cause,
    });
  }
  return parseConfig(text, path);
}

/** Later lines win, as in Redis. */
export function parseConfig(text: string, path: string): Map<string, string> {
  const given = new Map<string, string>();
  for (const [at, line] of text.split(/\r\n?|\n/).entries()) {
    const trimmed = line.trim();
    if (trimmed === '' || trimmed.startsWith('#')) continue;
    const where = `${path}:${at + 1}`;
    const words = splitInlineCommand(Buffer.from(trimmed))?.map((word) => word.toString());
    if (words === undefined) throw new DirectoryError(`${where}: unbalanced quotes`);
    if (words.some((word) => word.includes('\uFFFD'))) {
      throw new DirectoryError(`${where}: the line is not UTF-8`);
    }
    const name = words[0]!.toLowerCase();
    const row = optionRows.get(name);
    if (row === undefined) {
      const ofRedis = redisParameters.get(name);
      const advice =
        ofRedis === undefined
          ? suggestion(name, optionRows.keys())
          : `, only in Redis. ${ofRedis.meaning}`;
      throw new DirectoryError(`${where}: there is no option "${words[0]}"${advice}`);
    }
    // `1 GB` is a single value, too.
    const isOneWord = row.isList !== true && row.type !== 'memory';
    if (words.length < 2 || (words.length > 2 && isOneWord)) {
      throw new DirectoryError(`${where}: expected \`${name} value\`, quoted if it has blanks`);
    }
    const value = words.slice(1).join(' ');
    // Each class of clients may have a line of its own.
    const earlier = row.type === 'outputLimits' ? given.get(name) : undefined;
    given.set(name, earlier === undefined ? value : `${earlier} ${value}`);
  }
  return given;
}
