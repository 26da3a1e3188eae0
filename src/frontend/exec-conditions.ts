// The arguments of EXEC, as in Valkey 9.2: any number of `IFEQ key value`, `IFNE key value`,
// `NX key` and `XX key`. The transaction runs only if all of them hold.

import { type ErrorReply, errorReply } from '../../resp/internal.js';
import {
  type CheckedCommand,
  conditionKinds,
  hasValueAsCondition,
  type KeyCondition,
  keyTooLong,
  unknownKeys,
} from '../../sqlite-sm/internal.js';
import { WatchedKey } from '../link/index.js';
import { limits } from '../options/index.js';
import { lowerCase } from './commands/table.js';

const invalidSyntax = errorReply('ERR invalid check condition syntax');
const tooMany = errorReply(`ERR more conditions than the limit of ${limits.watchedKeysMax}`);
const wordBytesMax = 4;

/** For the permissions of a user. A condition tells something of a value, so it is a read. */
export const checkedConditions: CheckedCommand = {
  name: 'exec',
  keySpecs: [
    unknownKeys(
      'Each condition names a key',
      (args) => placesOf(args)?.map(({ keyAt }) => keyAt) ?? [],
      'RO',
      'access',
    ),
  ],
};

export function parseConditions(db: number, args: readonly Buffer[]): WatchedKey[] | ErrorReply {
  const places = placesOf(args);
  if (places === undefined) return invalidSyntax;
  if (places.length > limits.watchedKeysMax) return tooMany;
  if (places.some(({ keyAt }) => args[keyAt]!.length > limits.keyBytesMax)) return keyTooLong;
  return places.map(({ kind, keyAt }) => {
    const value = hasValueAsCondition(kind) ? args[keyAt + 1]! : Buffer.alloc(0);
    return new WatchedKey(db, args[keyAt]!, { kind, value });
  });
}

export function conditionKindOf(word: Buffer): KeyCondition['kind'] | undefined {
  const name = word.length <= wordBytesMax ? lowerCase(word) : '';
  return conditionKinds.find((kind) => kind === name);
}

/** Undefined if the arguments are malformed. */
function placesOf(args: readonly Buffer[]) {
  const places = [];
  for (let at = 1; at < args.length;) {
    const kind = conditionKindOf(args[at]!);
    if (kind === undefined) return undefined;
    places.push({ kind, keyAt: at + 1 });
    at += hasValueAsCondition(kind) ? 3 : 2;
    if (at > args.length) return undefined;
  }
  return places;
}
