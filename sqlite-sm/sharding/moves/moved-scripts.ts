// Scripts and libraries on their way to another group: who calls them there must find them.
//
// Clients bring them to all groups that have slots. A group that gets its first ones has none of
// them, or those of long ago.

import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { packedReply, unpackReply } from '../../../resp/internal.js';
import { functionsOf } from '../../keyspace/group-state/library-store.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { Library } from '../../script-compiler/library.js';

/** The scripts and libraries that stay until a client removes them. */
export function packScripts({ scripts, libraries }: Keyspace): Buffer {
  const loaded = [...scripts.rows].filter(({ isLoaded }) => isLoaded);
  return packedReply([
    loaded.map(({ source }) => bytesOf(source)),
    [...libraries.libraries.values()].map(({ name, source }) => [name, bytesOf(source)]),
  ]);
}

/** `hadSlots`: the group had slots before these. Then what it has itself stays. */
export function takeScripts(keyspace: Keyspace, packed: Buffer, hadSlots: boolean): void {
  const [sources, libraries] = unpackReply(packed) as unknown as [Buffer[], [string, Buffer][]];
  for (const source of sources) {
    const sha1 = createHash('sha1').update(source).digest('hex');
    keyspace.scripts.add(sha1, source.toString('latin1'), true);
  }
  const store = keyspace.libraries;
  const isCorrected = keyspace.features.correctedLua;
  const kept = hadSlots ? [...store.libraries.values()] : [];
  const known = functionsOf(kept);
  const added: Library[] = [];
  for (const [name, source] of libraries) {
    const library = new Library(String(name), source.toString('latin1'), isCorrected);
    const isKnown = kept.some((each) => each.name === library.name);
    const isClash = library.functions.some((each) => known.has(each.name.toLowerCase()));
    if (!isKnown && !isClash) added.push(library);
  }
  const isSame = added.length === 0 && kept.length === store.libraries.size;
  if (!isSame) store.replace([...kept, ...added]);
}

function bytesOf(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}
