// The side of a replica in an export: it takes a snapshot, and keeps it while its records are read.

import type { Connection, Timers } from '../../../raft/internal.js';
import type { RecordOptions } from '../../../sqlite-sm/internal.js';
import { readInThread, type SnapshotReading } from './export-thread.js';
import { type FeedSource, ServedFeed } from './follow/served-feed.js';
import type { Answer, FeedAnswer, FeedQuestion, Question } from './messages.js';
import { PartChannel } from './part-channel.js';

export interface KeptSnapshot {
  readonly directory: string;
  /** Called every second. Returns a reason when the snapshot cannot be kept any longer. */
  renew(): string | undefined;
  release(): void;
}

/** Calls back once: with a snapshot that has all writes acknowledged until now, or a reason. */
export type TakeSnapshot = (done: (outcome: KeptSnapshot | string) => void, cut?: string) => void;

const renewMs = 1000;

/** Everything is released when the connection ends, which the other side brings about. */
export function servePart(
  connection: Connection,
  take: TakeSnapshot,
  timers: Pick<Timers, 'every'>,
  source?: FeedSource,
): void {
  let isOpened = false;
  let isOfCut = false;
  let isOver = false;
  let reading: SnapshotReading | undefined;
  let feed: ServedFeed | undefined;
  let release = (): void => {};
  const channel = new PartChannel<Answer | FeedAnswer, Question | FeedQuestion>(
    connection,
    timers,
    {
      onReceived(question) {
        if (Buffer.isBuffer(question)) channel.close('it sent records');
        else if (question.kind === 'follow')
          feed ??= source && new ServedFeed(source, channel, question.abilities);
        else if (question.kind === 'confirm') feed?.confirm();
        else if (question.kind !== 'open') reading?.ask(question);
        else if (!isOpened) open(question.options, question.cut);
      },
      onClose: end,
    },
  );
  channel.start();

  function open(options: RecordOptions, cut: string | undefined): void {
    isOpened = true;
    isOfCut = cut !== undefined;
    take((snapshot) => {
      if (typeof snapshot === 'string') return answer({ kind: 'failed', reason: snapshot });
      if (isOver) return snapshot.release();
      const cancelRenewal = timers.every(renewMs, () => {
        const reason = snapshot.renew();
        if (reason !== undefined) answer({ kind: 'failed', reason });
      });
      release = () => {
        cancelRenewal();
        snapshot.release();
      };
      try {
        reading = readInThread(snapshot.directory, options, answer);
      } catch (error) {
        answer({ kind: 'failed', reason: `it has no thread: ${(error as Error).message}` });
      }
    }, cut);
  }

  function answer(given: Answer | Buffer): void {
    if (isOver) return;
    if (Buffer.isBuffer(given)) return channel.send(given);
    if (given.kind === 'end' || given.kind === 'failed') end();
    channel.send(given.kind === 'survey' && isOfCut ? { ...given, isOfCut } : given);
  }

  function end(): void {
    if (isOver) return;
    isOver = true;
    feed?.close();
    reading?.close();
    reading = undefined;
    release();
  }
}
