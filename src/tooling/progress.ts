// Shows the progress of a long command in one line of the terminal:
//
//   group 1 of 3: copying from 10.0.0.2:7001  310.5 of 512.0 MiB, 96.1 MiB/s, 3 s left
//
// Without a terminal nothing is written.

import fs from 'node:fs';
import { basename, join } from 'node:path';
import type { Files } from '../../raft/internal.js';
import { belongsToVolume } from '../disk/index.js';

const mebibyte = 1024 * 1024;
/** Time between two updates. */
const periodMs = 200;
const columnsDefault = 80;

type Unit = 'MiB' | 'keys';
type Terminal = Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'write'>;

export class Progress {
  readonly #terminal: Terminal;
  readonly #monotonicMs: () => number;
  #title = '';
  #unit: Unit = 'MiB';
  #total = 0;
  #done = 0;
  #begunMs = 0;
  #shownMs = 0;

  constructor(
    terminal: Terminal = process.stderr,
    monotonicMs: () => number = () => performance.now(),
  ) {
    this.#terminal = terminal;
    this.#monotonicMs = monotonicMs;
  }

  /** Begins the next step. `total` counts bytes or keys, and is omitted when it is unknown. */
  begin(title: string, total = 0, unit: Unit = 'MiB'): void {
    this.#unit = unit;
    this.#title = title;
    this.#total = total;
    this.#done = 0;
    this.#begunMs = this.#monotonicMs();
    this.#show(title);
  }

  add(amount: number, total = this.#total): void {
    this.report(this.#done + amount, total);
  }

  report(done: number, total: number): void {
    this.#done = done;
    const nowMs = this.#monotonicMs();
    if (nowMs - this.#shownMs < periodMs) return;
    const text = progressText(done, total, nowMs - this.#begunMs, this.#unit);
    this.#show(`${this.#title}  ${text}`);
  }

  /** The same files, but every byte that is read counts for the present step. */
  reading(files: Files): Files {
    return {
      ...files,
      open: (path, mode) => {
        const file = files.open(path, mode);
        const readSync = file.readSync.bind(file);
        return Object.assign(file, {
          readSync: (target: Buffer, position: number): number => {
            const byteLength = readSync(target, position);
            this.add(byteLength);
            return byteLength;
          },
        });
      },
    };
  }

  /** Clears the line for the next output. */
  end(): void {
    if (this.#terminal.isTTY) this.#terminal.write('\r\x1b[K');
  }

  #show(text: string): void {
    if (!this.#terminal.isTTY) return;
    this.#shownMs = this.#monotonicMs();
    // A longer text would begin a new line each time.
    const columns = this.#terminal.columns || columnsDefault;
    this.#terminal.write(`\r\x1b[K${text.slice(0, columns - 1)}`);
  }
}

/** Total size of the snapshots and logs in `path`, which have to be read. */
export function bytesToRead(path: string): number {
  const stat = fs.statSync(path, { throwIfNoEntry: false });
  if (stat === undefined || /^(live\.db|spare-|history$)/.test(basename(path))) return 0;
  if (!stat.isDirectory()) return stat.size;
  return fs
    .readdirSync(path)
    .filter((name) => !belongsToVolume(name))
    .reduce((sum, name) => sum + bytesToRead(join(path, name)), 0);
}

/** `310.5 of 512.0 MiB, 96.1 MiB/s, 3 s left`; without a total `310.5 MiB, 96.1 MiB/s`. */
export function progressText(
  done: number,
  total: number,
  elapsedMs: number,
  unit: Unit = 'MiB',
): string {
  const shown = unit === 'MiB' ? inMebibytes : Math.round;
  const amount = `${shown(done)}${total === 0 ? '' : ` of ${shown(total)}`} ${unit}`;
  if (done === 0 || elapsedMs === 0) return amount;
  const perMs = done / elapsedMs;
  const rate = `${amount}, ${shown(perMs * 1000)} ${unit}/s`;
  if (total === 0) return rate;
  const leftSeconds = Math.ceil(Math.max(0, total - done) / perMs / 1000);
  return `${rate}, ${durationText(leftSeconds)} left`;
}

export function inMebibytes(bytes: number): string {
  return (bytes / mebibyte).toFixed(1);
}

export function durationText(seconds: number): string {
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min ${seconds % 60} s`;
  return `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}
