// The frames by which a backup reads a snapshot at another server. Their heads are those of
// `src/link/frames.ts`. A connection is for one snapshot, which is kept until it closes.
//
//   backup ─▶ server
//   begin     body: the id of a replica of that server
//   cut       instead of `begin`; body: that id, a blank, and the name of a cut
//   read      number: offset; body: the name of a file
//   archive   from the uploader of the archive, at any time; body: an `ArchiveRequest` as JSON
//
//   server ─▶ backup, one for each, in their order
//   answer    body: the manifest as JSON; a piece of the file, which is short at its end
//   refusal   body: the reason
//
//   waiting   in between, to show that the server is still there

import { frameHeadBytes, writeFrameHead } from '../../link/index.js';
import type { ArchiveReport } from './archive-facts.js';

/**
 * A report, which the server answers with `{ keepMs }`, or a call of a replica's `ArchiveSource`.
 */
export type ArchiveRequest =
  | { readonly report: ArchiveReport }
  | { readonly replicaId: string; readonly method: string; readonly args: readonly unknown[] };

export const snapshotKind = Object.freeze({
  begin: 1,
  read: 2,
  cut: 3,
  archive: 4,
  answer: 17,
  refusal: 18,
  waiting: 19,
});

/** As in HOLT BACKUP READ. */
export const pieceBytes = 256 * 1024;
export const waitingMs = 5000;

export function snapshotFrame(kind: number, body: Buffer | string = '', number = 0): Buffer[] {
  const bytes = typeof body === 'string' ? Buffer.from(body) : body;
  const head = Buffer.allocUnsafe(frameHeadBytes);
  writeFrameHead(head, 0, kind, number, bytes.length);
  return [head, bytes];
}
