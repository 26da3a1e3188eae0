// The side of the exporting server in the connection to one replica (`messages.ts`).

import type { Connection, Timers } from '../../../raft/internal.js';
import type { RecordCounts, RecordOptions, SnapshotSurvey } from '../../../sqlite-sm/internal.js';
import type { Answer, Question } from './messages.js';
import { PartChannel } from './part-channel.js';
import type { Part } from './rdb-file.js';

/** Chunks that are requested ahead, to hide the round trip. No more are ever in memory. */
const chunksAhead = 4;

/** Its methods reject with the reason why the replica cannot go on. */
export class AskedPart {
  readonly #channel: PartChannel<Question, Answer>;
  readonly #arrived: (Answer | Buffer)[] = [];
  #problem: string | undefined;
  #wake = (): void => {};

  constructor(connection: Connection, timers: Pick<Timers, 'every'>) {
    this.#channel = new PartChannel<Question, Answer>(connection, timers, {
      onReceived: (answer) => {
        if (!Buffer.isBuffer(answer) && answer.kind === 'failed') return this.close(answer.reason);
        this.#arrived.push(answer);
        this.#wake();
      },
      onClose: (reason) => {
        this.#problem = reason;
        this.#wake();
      },
    });
    this.#channel.start();
  }

  async open(options: RecordOptions, cut?: string): Promise<SnapshotSurvey> {
    this.#channel.send({ kind: 'open', options, ...(cut !== undefined && { cut }) });
    const answer = await this.#next();
    if (Buffer.isBuffer(answer) || answer.kind !== 'survey') {
      throw new Error('it does not say what it has');
    }
    if (cut !== undefined && answer.isOfCut !== true) throw new Error('it knows no cuts');
    return answer.survey;
  }

  async read(...[selection, write, onCommands]: Parameters<Part['read']>): Promise<RecordCounts> {
    let isInCommands = false;
    this.#channel.send({ kind: 'select', selection });
    for (let ahead = 0; ahead < chunksAhead; ahead++) this.#channel.send({ kind: 'next' });
    for (;;) {
      const answer = await this.#next();
      if (Buffer.isBuffer(answer)) await (isInCommands ? onCommands!(answer) : write(answer));
      else if (answer.kind === 'end') return answer.counts;
      else if (answer.kind === 'commands' && onCommands !== undefined) isInCommands = true;
      else throw new Error('it sends no records');
      this.#channel.send({ kind: 'next' });
    }
  }

  close(reason = 'it is not needed any more'): void {
    this.#channel.close(reason);
  }

  async #next(): Promise<Answer | Buffer> {
    for (;;) {
      const answer = this.#arrived.shift();
      if (answer !== undefined) return answer;
      if (this.#problem !== undefined) throw new Error(this.#problem);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }
}
