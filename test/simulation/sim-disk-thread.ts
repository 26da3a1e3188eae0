// The thread that has live.db of a simulated server. Both of its sides are Holt's own; what they
// say to each other arrives in turns of its own, in order:
//
//   state machine ─▶ ThreadDisk ── as long as the disk takes ──▶ serveDisk ─▶ SQLite
//                        ◀────────────── a moment ──────────────────┘
//
// So entries are applied, servers die and power goes between any two steps of a write-back or a
// load. Only the opening is over before anything else happens, as it is when a server starts.

import {
  type Answer,
  type DiskPort,
  type MachineClock,
  type MachineFiles,
  type MachineTimers,
  type OpenedDisk,
  type Question,
  serveDisk,
  ThreadDisk,
  type ThreadDiskOptions,
} from '../../sqlite-sm/index.js';
import { PortPair } from '../sqlite-sm/disk/port-pair.js';

export interface SimDiskThreadOptions {
  readonly files: MachineFiles;
  readonly timers: MachineTimers;
  readonly clock: MachineClock;
  /**
   * Calls back when a question has got to the thread, or an answer back; never when the process is
   * dead.
   */
  readonly later: (to: 'thread' | 'owner', callback: () => void) => void;
  /** live.db is to be brought to the state as of now. */
  readonly onWriteBack: () => void;
  /** A part of a large write-back is to be committed. */
  readonly onPart: () => void;
}

export class SimDiskThread {
  readonly #options: SimDiskThreadOptions;
  readonly #ports = new PortPair();
  /** One message at a time: they keep their order. */
  readonly #isCarrying = { thread: false, owner: false };
  #disk: ThreadDisk | undefined;

  constructor(options: SimDiskThreadOptions) {
    this.#options = options;
    serveDisk(this.#carried(this.#ports.thread, 'owner'), options);
  }

  /** Throws why live.db cannot be opened. */
  open(options: Omit<ThreadDiskOptions, 'port'>): OpenedDisk<ThreadDisk> {
    const carried = this.#carried<Question, Answer>(this.#ports.owner, 'thread');
    const port: typeof carried = {
      ...carried,
      post: (question, transfer) => {
        if (question.kind === 'begin') this.#options.onWriteBack();
        if (question.kind === 'commitPart') this.#options.onPart();
        carried.post(question, transfer);
      },
    };
    let failure: Error | undefined;
    let opened: OpenedDisk<ThreadDisk> | undefined;
    ThreadDisk.open({ ...options, port }, (error, disk) => {
      failure = error;
      opened = disk;
    });
    this.#ports.deliverAll();
    if (opened === undefined) throw failure;
    this.#disk = opened.disk;
    return opened;
  }

  /** The process is no more: SQLite lets go of the files. */
  end(): void {
    this.#disk?.close();
    this.#ports.thread.end(new Error('its owner is gone'));
  }

  #carried<Sent, Received>(
    port: DiskPort<Sent, Received>,
    to: 'thread' | 'owner',
  ): DiskPort<Sent, Received> {
    return {
      post: (message, transfer) => {
        port.post(message, transfer);
        if (this.#disk !== undefined) this.#carry(to);
      },
      listen: (onMessage, onEnd) => port.listen(onMessage, onEnd),
      close: () => port.close(),
    };
  }

  #carry(to: 'thread' | 'owner'): void {
    if (this.#isCarrying[to]) return;
    this.#isCarrying[to] = true;
    this.#options.later(to, () => {
      this.#isCarrying[to] = false;
      this.#ports.deliver(to);
      if (this.#ports.isWaitedFor(to)) this.#carry(to);
    });
  }
}
