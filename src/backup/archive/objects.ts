// The objects of one cluster's archive. Each name has the SHA-256 of the object's bytes, so an
// object never changes, and a reference to it is also its checksum.

import { createHash } from 'node:crypto';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import {
  type Chunks,
  type Cipher,
  type ObjectStore,
  ObjectStoreError,
  type StoredObject,
} from '../../object-store/index.js';

export interface ObjectRef {
  /** Relative to the folder of the cluster. */
  readonly name: string;
  readonly storedBytes: number;
}

export class MissingKeyError extends Error {}

/** Log and bases are divided into objects of about this size, which bounds the memory. */
export const objectBytes = 4 * 1024 * 1024;

const namePattern = /^[\w-]+\/[\w-]+-([0-9a-f]{64})\.(json|(br|raw)(\.age)?)$/;
/** Several times as fast as gzip. */
const fastest = { params: { [constants.BROTLI_PARAM_QUALITY]: 0 } };
const trialBytes = 64 * 1024;

export function isDamage(error: unknown): error is ObjectStoreError {
  return error instanceof ObjectStoreError && error.code === 'damaged';
}

/** Sorts as numbers do. */
export function padded(number: number): string {
  return String(number).padStart(16, '0');
}

/** Methods throw `ObjectStoreError`, with the code `damaged` also for a missing object. */
export class Objects {
  readonly #store: ObjectStore;
  readonly #prefix: string;
  readonly #cipher: Cipher | undefined;

  /** `cipher` encrypts for an uploader, and decrypts for a reader. */
  constructor(store: ObjectStore, prefix: string, cipher?: Cipher) {
    this.#store = store;
    this.#prefix = prefix;
    this.#cipher = cipher;
  }

  urlOf(name: string): string {
    return this.#store.urlOf(this.#prefix + name);
  }

  /** Never encrypted, because servers read it back. */
  putJson(stem: string, value: object): Promise<ObjectRef> {
    return this.#put(stem, 'json', Buffer.from(JSON.stringify(value)));
  }

  async putData(stem: string, bytes: Buffer): Promise<ObjectRef> {
    const [format, packed] = isWorthCompressing(bytes) ? ['br', compress(bytes)] : ['raw', bytes];
    if (this.#cipher === undefined) return this.#put(stem, format, packed);
    return this.#put(stem, `${format}.age`, await joined(this.#cipher([packed])));
  }

  /** The stored bytes, compared with their checksum. */
  async get(name: string): Promise<Buffer> {
    const hash = namePattern.exec(name)?.[1];
    if (hash === undefined) throw this.damage(name, 'is not the name of an object');
    const bytes = await joined(this.#store.get(this.#prefix + name)).catch((error) => {
      throw error.code === 'missing' ? this.damage(name, 'is missing') : error;
    });
    if (sha256(bytes) !== hash) throw this.damage(name, 'does not match its checksum');
    return bytes;
  }

  async getJson<Value>(name: string): Promise<Value> {
    return JSON.parse(String(await this.get(name)));
  }

  async getData(name: string): Promise<Buffer> {
    const stored = await this.get(name);
    const packed = name.endsWith('.age') ? await this.#decrypt(name, stored) : stored;
    return name.includes('.raw') ? packed : brotliDecompressSync(packed, { chunkSize: 256 * 1024 });
  }

  /**
   * By name. Files that Holt has not written are left out, and so are never deleted. Those whose
   * name in the folder is before `from` may be left out, too.
   */
  async list(folder: string, from?: string): Promise<Map<string, Omit<StoredObject, 'key'>>> {
    const found = new Map<string, Omit<StoredObject, 'key'>>();
    const prefix = `${this.#prefix}${folder}/`;
    for await (const { key, ...object } of this.#store.list(prefix, from && prefix + from)) {
      const name = key.slice(this.#prefix.length);
      if (namePattern.test(name)) found.set(name, object);
    }
    return found;
  }

  folders(): Promise<string[]> {
    return this.#store.folders(this.#prefix);
  }

  remove(name: string): Promise<void> {
    return this.#store.remove(this.#prefix + name);
  }

  abortUploads(matches: (name: string) => boolean): Promise<void> {
    return this.#store.abortUploads(this.#prefix, (key) => {
      const name = key.slice(this.#prefix.length);
      return namePattern.test(name) && matches(name);
    });
  }

  damage(name: string, text: string): ObjectStoreError {
    return new ObjectStoreError('damaged', `"${this.urlOf(name)}" ${text}`);
  }

  async #put(stem: string, extension: string, bytes: Buffer): Promise<ObjectRef> {
    const hash = sha256(bytes);
    const name = `${stem}-${hash}.${extension}`;
    await this.#store.put(this.#prefix + name, [bytes], { sha256: hash });
    return { name, storedBytes: bytes.length };
  }

  #decrypt(name: string, stored: Buffer): Promise<Buffer> {
    if (this.#cipher === undefined) {
      throw new MissingKeyError(`"${this.urlOf('')}" is encrypted: give --decryption-key-file`);
    }
    return joined(this.#cipher([stored])).catch(() => {
      const text = `Cannot decrypt "${this.urlOf(name)}": it was encrypted for another key`;
      throw new ObjectStoreError('failed', text);
    });
  }
}

function compress(bytes: Buffer): Buffer {
  return brotliCompressSync(bytes, { ...fastest, chunkSize: bytes.length + 4096 });
}

/** Tries a piece from the middle. Values are often compressed or encrypted already. */
function isWorthCompressing(bytes: Buffer): boolean {
  if (bytes.length < 4 * trialBytes) return true;
  const middle = Math.floor(bytes.length / 2);
  return compress(bytes.subarray(middle, middle + trialBytes)).length < 0.9 * trialBytes;
}

function sha256(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex');
}

async function joined(chunks: Chunks): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}
