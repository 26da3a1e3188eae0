// The messages between a ThreadDisk and the thread that owns live.db.
//
//   open ─▶            trusted:                                ─▶ opened
//                      not: ◀─ untrusted, restore ─▶ progress… ─▶ opened
//   begin, write …, commit ─▶       done for each write and commit, in their order
//   commitPart ─▶ synced            later writes may be done before
//   load ─▶ rows, more ─▶ rows, …   ─▶ loaded
//
// Every other request has an answer of its own. `failed` may come at any time, and is the last
// message.

import type { ValueRows } from '../../base/cold-data.js';
import type { StoredState, WriteBackHead } from './disk.js';
import type { PackedError } from './error-codec.js';
import type { RowRange } from './row-sums.js';
import type { WrittenSnapshot } from './snapshot.js';

export type Question =
  | {
      readonly kind: 'open';
      readonly directory: string;
      readonly bootId: string;
      /** @internal */
      readonly replicaId?: string | undefined;
      readonly cacheBytes: number | undefined;
      /** @internal */
      readonly warmedBytesMax?: number | undefined;
      /** Shared memory. */
      readonly appliedBytes: Float64Array;
    }
  | { readonly kind: 'restore'; readonly reason: string; readonly directory: string | undefined }
  | { readonly kind: 'begin'; readonly head: WriteBackHead }
  | { readonly kind: 'write'; readonly rows: Uint8Array }
  | { readonly kind: 'writeLong'; readonly row: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: 'commitPart' }
  | { readonly kind: 'commit' }
  | {
      readonly kind: 'readValues';
      readonly ids: Float64Array;
      /** @internal Instead of `ids`, for `Disk.readInOrder`. The kinds are a public type. */
      readonly inOrder?: ValueRows;
    }
  | { readonly kind: 'sumKeys'; readonly ids: Float64Array }
  | { readonly kind: 'sumRows'; readonly ranges: readonly RowRange[] }
  | { readonly kind: 'writeSnapshot'; readonly directory: string }
  | { readonly kind: 'stopSnapshot'; readonly reason: PackedError }
  | { readonly kind: 'load'; readonly valueBytesMax: number }
  | { readonly kind: 'more' }
  | { readonly kind: 'replace'; readonly directory: string }
  | { readonly kind: 'close' };

export type Answer =
  | { readonly kind: 'untrusted'; readonly reason: string }
  | { readonly kind: 'progress'; readonly copiedBytes: number; readonly totalBytes: number }
  | {
      readonly kind: 'opened';
      readonly state: StoredState;
      readonly startedFrom: 'live' | 'snapshot' | 'empty';
      readonly startReason: string;
    }
  | { readonly kind: 'notOpened'; readonly error: PackedError }
  | { readonly kind: 'done' }
  | { readonly kind: 'synced' }
  | {
      readonly kind: 'values';
      readonly rows: Uint8Array;
      /** @internal */
      readonly isInOrder?: true;
    }
  | { readonly kind: 'sum'; readonly sum: number }
  | {
      readonly kind: 'snapshot';
      readonly error: PackedError | undefined;
      readonly written: WrittenSnapshot | undefined;
    }
  | { readonly kind: 'rows'; readonly rows: Uint8Array }
  | { readonly kind: 'loaded'; readonly error: PackedError | undefined }
  | {
      readonly kind: 'replaced';
      readonly error: PackedError | undefined;
      readonly state: StoredState | undefined;
    }
  | { readonly kind: 'closed' }
  | { readonly kind: 'failed'; readonly error: PackedError };

/** One end of a channel between two threads. Messages are cloned and arrive in order. */
export interface DiskPort<Sent, Received> {
  /** `transfer`: memory that belongs to the other side from now on. */
  post(message: Sent, transfer?: readonly ArrayBuffer[]): void;
  /**
   * To be called once. `onEnd`: there will be no more messages, because the other thread has
   * exited.
   */
  listen(onMessage: (message: Received) => void, onEnd: (reason: Error) => void): void;
  /** The other side gets no more messages, either. */
  close(): void;
}
