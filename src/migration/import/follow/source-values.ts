// Reads stale keys (stale-keys.ts) from a shard of the source, with the offset that they belong to.

import { clampPayload, type NamedKey } from '../../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../../disk/index.js';
import { bySize, type Endpoint, isError, type Result } from '../endpoint.js';
import { keyText } from '../target.js';
import { type Call, callOf, putCall } from './calls.js';
import { openLarge, piecesOf } from './first-copy.js';
import { NeedsCopyError } from './position.js';
import type { SourceValues } from './stale-keys.js';
import type { Scope } from './translation.js';

/** The version and the checksum. */
const footerBytes = 10;

/**
 * Reads the first key, and as many others of its database as fit in a batch. Undefined: the shard
 * cannot answer now.
 */
export async function readValues(
  shard: Endpoint,
  { only }: Pick<Scope, 'only'>,
  wanted: readonly NamedKey[],
): Promise<SourceValues | undefined> {
  const { db } = wanted[0]!;
  const time = shard.hasExactTimes ? 'PEXPIRETIME' : 'PTTL';
  // MULTI would need further rights, and in a cluster keys of one slot.
  const info = ['INFO', 'replication'];
  let keys = wanted.filter((key) => key.db === db);
  let results: Result[];
  try {
    if (!(await shard.select(only?.from ?? db))) return undefined;
    keys = (await bySize(shard, keys, ({ name }) => name))[0]!;
    const reads = keys.flatMap(({ name }) => [
      [time, name],
      ['DUMP', name],
    ]);
    // Without retries, which would run after the second INFO.
    results = await shard.attempt([info, ...reads, info], 0);
  } catch (error) {
    if (error instanceof DirectoryError) return undefined;
    throw error;
  }
  const refusal = results.filter(isError).find(({ code }) => code === 'ERR' || code === 'NOPERM');
  if (refusal !== undefined) {
    const text = `the key ${keyText(keys[0]!)} must be read from the source`;
    throw new NeedsCopyError(`${text}, which answers: ${refusal.message}`);
  }
  const [before, after] = [positionIn(results[0]!), positionIn(results.at(-1)!)];
  if (results.some(isError) || before === undefined || before.id !== after?.id) return undefined;
  const originMs = shard.hasExactTimes ? 0 : Date.now();
  const values = keys.map((key, at) => {
    const [ms, payload] = results.slice(1 + 2 * at, 3 + 2 * at) as [number, Buffer | null];
    const expiresMs = ms < 0 ? undefined : Math.min(originMs + ms, Number.MAX_SAFE_INTEGER);
    return [key, transactionsOf(key, payload, expiresMs)] as const;
  });
  return { replicationId: before.id, first: before.offset, last: after.offset, values };
}

/** Undefined unless it is a master. */
function positionIn(info: Result): { id: string; offset: number } | undefined {
  const field = (name: string) => new RegExp(`^${name}:(\\w+)`, 'm').exec(String(info))?.[1];
  if (field('role') !== 'master') return undefined;
  return { id: field('master_replid')!, offset: Number(field('master_repl_offset')) };
}

function transactionsOf(key: NamedKey, given: Buffer | null, expiresMs?: number): Call[][] {
  const payload = given && (clampPayload(given) ?? given);
  const contents = payload?.subarray(0, -footerBytes);
  const large = contents && openLarge(contents, payload!.readUInt16LE(contents.length));
  if (large === undefined) return [[putCall(key, payload, String(expiresMs ?? -1))]];
  const pieces = [...piecesOf(key.db, { name: key.name, expiresMs }, large)];
  return [[callOf(key.db, ['del', key.name])], ...pieces.flat()];
}
