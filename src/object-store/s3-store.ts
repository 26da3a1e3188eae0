// A bucket of an S3-compatible service.

import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import type { ListObjectsV2Request, PutObjectCommand } from '@aws-sdk/client-s3';
import { loadS3 } from './libraries.js';
import {
  type Chunks,
  type ObjectStore,
  ObjectStoreError,
  type PutOptions,
  type StoredObject,
} from './object-store.js';
import { mapConcurrently, partsOf } from './parts.js';
import { type Request, S3Connection, statusOf, type Timing } from './s3-connection.js';

const partBytesMin = 8 * 1024 * 1024;
/**
 * The most parts for an object of the expected size. S3 allows 10,000, but Scaleway only 1,000. The
 * remaining 100 are for an object that is larger than expected.
 */
const partsPlanned = 900;
const bytesInFlight = 4 * partBytesMin;
/** Metadata that identifies the call of `put` which wrote an object. */
const writerField = 'holt-writer';

interface ByteRange {
  readonly chunks: readonly Uint8Array[];
  /** The size of the whole object. */
  readonly totalBytes: number;
}

type ConditionalRequest = (
  ...args: [...Parameters<Request<void>>, condition: { IfNoneMatch?: string }]
) => Promise<unknown>;

interface Write {
  readonly key: string;
  readonly writer: string;
  readonly isExclusive: boolean;
}

/** Takes the endpoint, region and credentials from where the tools of AWS find them. */
export async function openS3Store(
  bucket: string,
  timing: Timing = { idleMs: 60_000, backoffMs: 100 },
): Promise<ObjectStore> {
  return new S3Store(bucket, await S3Connection.open(timing));
}

class S3Store implements ObjectStore {
  readonly #sdk = loadS3();
  readonly #bucket: string;
  readonly #connection: S3Connection;

  constructor(bucket: string, connection: S3Connection) {
    this.#bucket = bucket;
    this.#connection = connection;
  }

  urlOf(key: string): string {
    return `s3://${this.#bucket}/${key}`.replace(/\/$/, '');
  }

  async put(key: string, chunks: Chunks, options: PutOptions = {}): Promise<void> {
    const { expectedBytes = 0, isExclusive = false, sha256 } = options;
    const write = { key, writer: randomUUID(), isExclusive };
    const partBytes = Math.max(partBytesMin, Math.ceil(expectedBytes / partsPlanned));
    const parts = partsOf(chunks, partBytes);
    try {
      const { value: first } = await parts.next();
      assert(first !== undefined, 'Even an empty object has one part');
      if (first.length === partBytes) return await this.#putParts(write, first, parts);
      const input = { ...this.#newObject(write), ...bodyOf(first) };
      await this.#publish(write, first.length, (client, options, condition) => {
        const command = new this.#sdk.PutObjectCommand({ ...input, ...condition });
        if (sha256 !== undefined) addHeader(command, 'x-amz-content-sha256', sha256);
        return client.send(command, options);
      });
    } finally {
      await parts.return();
    }
  }

  async *get(key: string): AsyncIterable<Uint8Array> {
    const { chunks, totalBytes } = await this.#getRange(key, 0);
    yield* chunks;
    function* offsets(): Iterable<number> {
      for (let offset = partBytesMin; offset < totalBytes; offset += partBytesMin) yield offset;
    }
    const read = (offset: number) => this.#getRange(key, offset);
    for await (const range of mapConcurrently(offsets(), bytesInFlight / partBytesMin, read)) {
      yield* range.chunks;
    }
  }

  async *list(prefix: string, after?: string): AsyncIterable<StoredObject> {
    for await (const { Contents = [] } of this.#pages(prefix, { StartAfter: after })) {
      for (const { Key, Size = 0, LastModified } of Contents) {
        assert(Key !== undefined, 'A listed object has a key');
        // The web consoles of providers create such objects to represent folders.
        if (Key.endsWith('/')) continue;
        yield { key: Key, byteLength: Size, modifiedMs: Number(LastModified) };
      }
    }
  }

  async folders(prefix: string): Promise<string[]> {
    const names: string[] = [];
    for await (const { CommonPrefixes = [] } of this.#pages(prefix, { Delimiter: '/' })) {
      for (const { Prefix } of CommonPrefixes) {
        assert(Prefix !== undefined, 'A listed folder has a prefix');
        names.push(Prefix.slice(prefix.length).replace(/\/$/, ''));
      }
    }
    return names;
  }

  async *#pages(prefix: string, limits: Pick<ListObjectsV2Request, 'Delimiter' | 'StartAfter'>) {
    const what = this.#what('list', prefix);
    let token: string | undefined;
    for (;;) {
      const input = { Bucket: this.#bucket, Prefix: prefix, ...limits, ContinuationToken: token };
      const page = await this.#connection.send(what, (client, options) =>
        client.send(new this.#sdk.ListObjectsV2Command(input), options),
      );
      // A wrong endpoint must not look like an empty bucket.
      if (page.Name === undefined && page.IsTruncated === undefined) {
        const text = `Cannot ${what}: the response is not from an S3 service. Check the endpoint`;
        throw new ObjectStoreError('failed', text);
      }
      yield page;
      if (page.IsTruncated !== true) return;
      if (!page.NextContinuationToken || page.NextContinuationToken === token) {
        throw new ObjectStoreError('failed', `Cannot ${what}: the listing is incomplete`);
      }
      token = page.NextContinuationToken;
    }
  }

  async remove(key: string): Promise<void> {
    await this.#connection.send(this.#what('delete', key), (client, options) =>
      unless([404], client.send(new this.#sdk.DeleteObjectCommand(this.#object(key)), options)),
    );
  }

  async abortUploads(prefix: string, matches: (key: string) => boolean): Promise<void> {
    const what = this.#what('list the multipart uploads of', prefix);
    let KeyMarker: string | undefined;
    let UploadIdMarker: string | undefined;
    for (;;) {
      const input = { Bucket: this.#bucket, Prefix: prefix, KeyMarker, UploadIdMarker };
      const page = await this.#connection.send(what, (client, options) =>
        client.send(new this.#sdk.ListMultipartUploadsCommand(input), options).catch((error) => {
          if (statusOf(error) !== 404 && !isNotImplemented(error)) throw error;
          return undefined;
        }),
      );
      for (const { Key, UploadId } of page?.Uploads ?? []) {
        if (matches(Key!)) await this.#abort(Key!, UploadId);
      }
      if (page?.IsTruncated !== true) return;
      if (page.NextKeyMarker === KeyMarker && page.NextUploadIdMarker === UploadIdMarker) return;
      KeyMarker = page.NextKeyMarker;
      UploadIdMarker = page.NextUploadIdMarker;
    }
  }

  async #putParts(write: Write, first: Buffer, rest: AsyncIterable<Buffer>): Promise<void> {
    const what = this.#what('write', write.key);
    const { UploadId } = await this.#connection.send(what, (client, options) =>
      client.send(new this.#sdk.CreateMultipartUploadCommand(this.#newObject(write)), options),
    );
    const upload = { ...this.#object(write.key), UploadId };
    async function* parts(): AsyncIterable<Buffer> {
      yield first;
      for await (const part of rest) if (part.length > 0) yield part;
    }
    let count = 0;
    const send = async (part: Buffer) => {
      count += 1;
      const input = { ...upload, PartNumber: count, ...bodyOf(part) };
      const { ETag } = await this.#connection.send(
        what,
        (client, options) => client.send(new this.#sdk.UploadPartCommand(input), options),
        { byteLength: part.length },
      );
      return { PartNumber: input.PartNumber, ETag };
    };
    try {
      const Parts = [];
      const concurrency = Math.ceil(bytesInFlight / first.length);
      for await (const part of mapConcurrently(parts(), concurrency, send)) Parts.push(part);
      const input = { ...upload, MultipartUpload: { Parts } };
      await this.#publish(write, 2 * first.length, (client, options, condition) => {
        const command = new this.#sdk.CompleteMultipartUploadCommand({ ...input, ...condition });
        return client.send(command, options);
      });
    } catch (error) {
      // The first error is the one to report. `abortUploads` can free the parts later.
      await this.#abort(write.key, UploadId, { attempts: 2 }).catch(() => {});
      throw error;
    }
  }

  /** Sends the request that makes an object visible. */
  #publish(write: Write, byteLength: number, request: ConditionalRequest): Promise<void> {
    const what = this.#what('write', write.key);
    const exists = (): Error =>
      new ObjectStoreError('exists', `Cannot ${what}: it exists, and nothing is overwritten`);
    let isRetry = false;
    const attempt: Request<void> = async (client, options) => {
      // An earlier attempt may have succeeded although its response was lost.
      const isDone = async (): Promise<boolean> => {
        const head = new this.#sdk.HeadObjectCommand(this.#object(write.key));
        const found = await unless([404], client.send(head, options));
        if (found?.Metadata?.[writerField] === write.writer) return true;
        // Some providers ignore If-None-Match, so an exclusive write checks for the object itself.
        if (found !== undefined && write.isExclusive) throw exists();
        return false;
      };
      if ((isRetry || write.isExclusive) && (await isDone())) return;
      isRetry = true;
      try {
        await request(client, options, write.isExclusive ? { IfNoneMatch: '*' } : {});
      } catch (error) {
        if (isNotImplemented(error) && write.isExclusive) {
          // The provider has no conditional writes, so the check above has to be enough.
          await request(client, options, {});
          return;
        }
        if (statusOf(error) !== 412) throw error;
        // The object exists, but it may be from an earlier attempt of this very write.
        if (!(await isDone())) throw exists();
      }
    };
    return this.#connection.send(what, attempt, { byteLength });
  }

  async #abort(key: string, UploadId: string | undefined, limits = {}): Promise<void> {
    const input = { ...this.#object(key), UploadId };
    await this.#connection.send(
      this.#what('abort the multipart upload of', key),
      (client, options) =>
        unless([404], client.send(new this.#sdk.AbortMultipartUploadCommand(input), options)),
      limits,
    );
  }

  #getRange(key: string, offset: number): Promise<ByteRange> {
    const what = this.#what('read', key);
    const input = { ...this.#object(key), Range: `bytes=${offset}-${offset + partBytesMin - 1}` };
    const attempt: Request<ByteRange> = async (client, options) => {
      const command = new this.#sdk.GetObjectCommand(input);
      // An empty object is answered with 416 (range not satisfiable).
      const response = await unless([416], client.send(command, options));
      const chunks: Uint8Array[] = [];
      let byteLength = 0;
      for await (const chunk of (response?.Body ?? []) as Chunks) {
        chunks.push(chunk);
        byteLength += chunk.length;
        if (byteLength <= partBytesMin) continue;
        throw new ObjectStoreError('failed', `Cannot ${what}: the service ignores byte ranges`);
      }
      // Content-Range has the form `bytes FIRST-LAST/TOTAL`.
      const total = response?.ContentRange?.split('/')[1];
      return { chunks, totalBytes: Number(total ?? byteLength) };
    };
    return this.#connection.send(what, attempt, { byteLength: partBytesMin });
  }

  #object(key: string) {
    return { Bucket: this.#bucket, Key: key };
  }

  #newObject({ key, writer }: Write) {
    return { ...this.#object(key), Metadata: { [writerField]: writer } };
  }

  #what(verb: string, key: string): string {
    return `${verb} "${this.urlOf(key)}"`;
  }
}

function addHeader(command: PutObjectCommand, name: string, value: string): void {
  command.middlewareStack.add(
    (next) => (args) => {
      (args.request as { headers: Record<string, string> }).headers[name] = value;
      return next(args);
    },
    { step: 'build' },
  );
}

/** The name is checked too, because Alibaba OSS sends `NotImplemented` with the status 400. */
function isNotImplemented(error: unknown): boolean {
  return statusOf(error) === 501 || (error as Error).name === 'NotImplemented';
}

function bodyOf(Body: Buffer) {
  return { Body, ContentMD5: createHash('md5').update(Body).digest('base64') };
}

/** Undefined if the request fails with one of these HTTP statuses. */
async function unless<Result>(
  statuses: readonly number[],
  response: Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await response;
  } catch (error) {
    const status = statusOf(error);
    if (status !== undefined && statuses.includes(status)) return undefined;
    throw error;
  }
}
