// What Holt needs of a bucket. Listings must show every finished write.

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface StoredObject {
  readonly key: string;
  readonly byteLength: number;
  /** By the clock of the store. */
  readonly modifiedMs: number;
}

export interface PutOptions {
  /** About how large the object can be. It determines the size of the parts. */
  readonly expectedBytes?: number;
  /** The object's hash in hexadecimal, if known. Signing the request then need not compute it. */
  readonly sha256?: string;
  /**
   * Fail with `exists` instead of replacing an object. The check is atomic with the write only if
   * the provider supports conditional writes.
   */
  readonly isExclusive?: boolean;
}

/** Methods retry temporary failures, and then throw `ObjectStoreError`. */
export interface ObjectStore {
  /** For messages and other programs. */
  urlOf(key: string): string;
  /** The object appears completely or not at all. */
  put(key: string, chunks: Chunks, options?: PutOptions): Promise<void>;
  get(key: string): AsyncIterable<Uint8Array>;
  /**
   * Keys up to `after` may be left out. That saves time in a versioned bucket, where a listing has
   * to pass over the delete marker of every object that was ever deleted.
   */
  list(prefix: string, after?: string): AsyncIterable<StoredObject>;
  /** The names of the folders directly below `prefix`, which is empty or ends with a slash. */
  folders(prefix: string): Promise<string[]>;
  /** Succeeds also if the object does not exist. */
  remove(key: string): Promise<void>;
  /** Frees the parts that interrupted calls of `put` have left. */
  abortUploads(prefix: string, matches: (key: string) => boolean): Promise<void>;
}

type ErrorCode = 'missing' | 'exists' | 'damaged' | 'failed';

/** It has no `cause`, because the errors of libraries may quote secrets. */
export class ObjectStoreError extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.name = 'ObjectStoreError';
    this.code = code;
  }
}

const jsonBytesMax = 16 * 1024 * 1024;

/** Undefined if the object is missing. If it is not a JSON object, the result has no fields. */
export async function readJson(
  store: ObjectStore,
  key: string,
): Promise<Readonly<Record<string, unknown>> | undefined> {
  const chunks: Uint8Array[] = [];
  let byteLength = 0;
  try {
    for await (const chunk of store.get(key)) {
      byteLength += chunk.length;
      if (byteLength > jsonBytesMax) return {};
      chunks.push(chunk);
    }
    const found = JSON.parse(Buffer.concat(chunks).toString());
    return typeof found === 'object' && found !== null ? found : {};
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    if (error instanceof ObjectStoreError && error.code === 'missing') return undefined;
    throw error;
  }
}

export function putJson(
  store: ObjectStore,
  key: string,
  value: object,
  options?: PutOptions,
): Promise<void> {
  return store.put(key, [Buffer.from(`${JSON.stringify(value, undefined, 2)}\n`)], options);
}
