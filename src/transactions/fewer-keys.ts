// A command that waits for any of its keys, for only some of them.

import { Buffer } from 'node:buffer';
import { type Command, commandKeys } from '../../sqlite-sm/internal.js';

/**
 * For BLPOP and its like, XREAD and XREADGROUP, with valid arguments. The result takes the places
 * of the keys that stay, among all keys.
 */
export function withFewerKeys(
  command: Command,
  args: readonly Buffer[],
): (places: readonly number[]) => Buffer[] {
  const keys = commandKeys(command, args);
  const first = args.indexOf(keys[0]!);
  const before = args.slice(0, first);
  const behind = args.slice(first + keys.length);
  const isCounted = command.keySpecs[0]!.isCounted === true;
  return (places) => {
    const head = isCounted ? before.with(-1, Buffer.from(String(places.length))) : before;
    // Each stream has its id.
    const tail = command.group === 'stream' ? places.map((place) => behind[place]!) : behind;
    return [...head, ...places.map((place) => keys[place]!), ...tail];
  };
}
