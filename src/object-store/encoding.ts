// Streams in the formats of the programs `gzip` and `age`.

import { type Duplex, pipeline, Readable } from 'node:stream';
import { ReadableStream } from 'node:stream/web';
import { createGunzip, createGzip } from 'node:zlib';
import { loadAge } from './libraries.js';
import { type Chunks, ObjectStoreError } from './object-store.js';

export type Cipher = (chunks: Chunks) => AsyncIterable<Uint8Array>;

const chunkSize = 256 * 1024;

/** At the fastest level, because it shares the processors with a server. */
export function compress(chunks: Chunks): AsyncIterable<Uint8Array> {
  return through(chunks, createGzip({ level: 1, chunkSize }));
}

export function decompress(chunks: Chunks): AsyncIterable<Uint8Array> {
  return through(chunks, createGunzip({ chunkSize }));
}

function through(chunks: Chunks, transform: Duplex): AsyncIterable<Uint8Array> {
  // The callback can ignore an error: `pipeline` destroys `transform` with it, so reading throws.
  return pipeline(Readable.from(chunks, { objectMode: false }), transform, () => {});
}

/** Undefined without public keys. Each of their private keys can decrypt the result. */
export function encryptor(publicKeys: readonly string[]): Cipher | undefined {
  if (publicKeys.length === 0) return undefined;
  const age = new (loadAge().Encrypter)();
  for (const [at, key] of publicKeys.entries()) {
    try {
      age.addRecipient(key);
    } catch {
      const text = `Cannot encrypt: key ${at + 1} is not a valid age public key (age1...)`;
      throw new ObjectStoreError('failed', text);
    }
  }
  return async function* (chunks) {
    yield* await age.encrypt(ReadableStream.from(chunks));
  };
}

/** `keyFile`: the text that `age-keygen` writes, with one or more private keys. */
export function decryptor(keyFile: string): Cipher {
  const age = new (loadAge().Decrypter)();
  for (const [at, line] of keyFile.split('\n').entries()) {
    const key = line.trim();
    if (key === '' || key.startsWith('#')) continue;
    try {
      age.addIdentity(key);
    } catch {
      const text = `Cannot decrypt: line ${at + 1} of the key file is not a valid age private key`;
      throw new ObjectStoreError('failed', text);
    }
  }
  return async function* (chunks) {
    yield* await age.decrypt(ReadableStream.from(chunks));
  };
}
