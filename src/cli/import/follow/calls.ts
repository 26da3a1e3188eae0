// The commands that an import sends to Holt.

import { type Command, findCommand } from '../../../../sqlite-sm/index.js';

export interface Call {
  readonly command: Command;
  readonly db: number;
  readonly args: readonly Buffer[];
}

export function callOf(db: number, words: readonly (Buffer | string)[]): Call {
  const args = words.map((word) => (typeof word === 'string' ? Buffer.from(word) : word));
  return { command: findCommand(args[0]!)!, db, args };
}

export function isKeyword(arg: Buffer | undefined, word: string): boolean {
  return arg?.length === word.length && arg.toString('latin1').toLowerCase() === word;
}
