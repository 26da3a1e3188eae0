// A key is watched before it is read, so a change fails if another client has written it since.

import type { Bytes } from '../bytes.js';
import { type Command, type Connection, checked, type Reply } from '../connection.js';
import { memoryUsage } from '../scan.js';
import { type ValueType, valueTypes } from './types.js';

export interface WatchedKey {
  readonly type: ValueType;
  readonly length: number;
  readonly bytes: number | undefined;
  /** Negative without an expiry. */
  readonly seconds: number;
  readonly connection: Connection;
  /** Why WATCH failed. A user who may not run it can still read. */
  readonly refusal: Error | undefined;
}

/** Undefined if the key does not exist. */
export async function watchKey(
  connection: Connection,
  key: Bytes,
): Promise<WatchedKey | undefined> {
  const [watch, name, bytes, seconds] = await connection.pipeline([
    ['WATCH', key],
    ['TYPE', key],
    memoryUsage(key),
    ['TTL', key],
  ]);
  if (checked(name!) === 'none') return undefined;
  const type = valueTypes[String(name)];
  if (type === undefined) throw new Error(`The console cannot show the type ${name}.`);
  return {
    type,
    length: type.count ? await connection.call<number>(type.count.command, key) : 0,
    bytes: typeof bytes === 'number' ? bytes : undefined,
    seconds: typeof seconds === 'number' ? seconds : -1,
    connection,
    refusal: watch instanceof Error ? watch : undefined,
  };
}

/** Returns the replies. It closes the connection, because EXEC ends the watch. */
export function transact(connection: Connection, commands: readonly Command[]): Promise<Reply[]> {
  return execute(connection, commands).finally(() => connection.close());
}

async function execute(connection: Connection, commands: readonly Command[]): Promise<Reply[]> {
  // Not pipelined: after a refused MULTI, the commands would run unconditionally.
  await connection.call('MULTI');
  (await connection.pipeline(commands)).forEach(checked);
  const [results] = await connection.pipeline([['EXEC']]).catch(({ message }: Error) => {
    throw new Error(`${message} The change may have been saved.`);
  });
  if (results === null)
    throw new Error('The key has changed since it was loaded, so nothing was written.');
  return (checked(results!) as Reply[]).map(checked);
}
