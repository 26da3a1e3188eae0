// Predicts which cold elements of a large hash, set or sorted set a command will read, so that they
// are fetched before it runs. A wrong prediction costs a needless fetch or a blocking read, and
// changes no result.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../base/cold-data.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import { PagedElements } from '../../keyspace/containers/paged/paged-elements.js';

/** These walk through all elements of their first key. */
const walkingFirst = new Set(['hgetall', 'hkeys', 'hvals', 'smembers', 'sdiff']);
/** And these through all of the keys that follow their destination. */
const walkingOthers = new Set(['sunionstore', 'zunionstore']);

/** As `CollectionDefinition.coldData`. */
export function* coldMembers(
  { data: { large } }: Collection,
  args: readonly Buffer[],
  key: Buffer,
): Generator<ColdData> {
  if (!(large instanceof PagedElements)) return;
  const name = commandNameOf(args);
  const isFirst = args[1]?.equals(key) === true;
  const isWalk = (isFirst ? walkingFirst : walkingOthers).has(name);
  yield* isWalk ? large.pages.adjacent(-Infinity, Infinity) : large.coldDataOf(namesIn(name, args));
}

/** Any argument may be a name, also one of a script. One that is none costs no read. */
function namesIn(command: string, args: readonly Buffer[]): readonly Buffer[] {
  const rest = args.slice(2);
  if (command === 'hset' || command === 'hmset') return rest.filter((_, at) => at % 2 === 0);
  // Its pairs of score and member come last.
  if (command === 'zadd') return rest.filter((_, at) => (rest.length - at) % 2 === 1);
  return rest;
}

export function commandNameOf([name]: readonly Buffer[]): string {
  return name?.toString('latin1').toLowerCase() ?? '';
}
