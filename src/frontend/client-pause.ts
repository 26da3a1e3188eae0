// CLIENT PAUSE: commands of this replica's clients wait until the pause is over. The pause of a
// leader delays the writes that are sent to it, not those that the next leader takes.

import type { PendingCommand } from '../link/index.js';

export type PauseMode = 'none' | 'write' | 'all';

/** Whether a data command or a server command waits during CLIENT PAUSE WRITE. */
export function isPausedAsWrite(command: { name: string; isWrite?: boolean }): boolean {
  return exceptions.get(command.name) ?? command.isWrite === true;
}

/** Redis pauses what it may replicate, which is not quite what Holt logs. */
const exceptions: ReadonlyMap<string, boolean> = new Map([
  ['pfcount', true],
  ['publish', true],
  ['spublish', true],
  ['script|flush', false],
  ['script|load', false],
]);

interface ClientPauseOptions {
  readonly monotonicMs: () => number;
  readonly onEnd: () => void;
  /** Clients whose commands wait for the end. */
  readonly waitingCount: () => number;
}

export class ClientPause {
  readonly #options: ClientPauseOptions;
  #mode: PauseMode = 'none';
  #until = 0;
  #timer: NodeJS.Timeout | undefined;
  /** Writes of clients that have left, oldest first. */
  readonly #orphans = new Set<PendingCommand>();

  constructor(options: ClientPauseOptions) {
    this.#options = options;
  }

  get waitingCount(): number {
    return this.#options.waitingCount();
  }

  get mode(): PauseMode {
    return this.#mode;
  }

  /** Whether a data command or a server command has to wait now. Asked for every command. */
  affects(command: { name: string; isWrite?: boolean }): boolean {
    return this.#mode !== 'none' && (this.#mode === 'all' || isPausedAsWrite(command));
  }

  /** A client has left, and these writes of it may still take effect. */
  onClosed(writes: readonly PendingCommand[]): void {
    for (const orphan of this.#orphans) {
      if (!orphan.isSettled) break;
      this.#orphans.delete(orphan);
    }
    for (const write of writes) this.#orphans.add(write);
  }

  /** The condition that these writes, and those of clients that have left, are all answered. */
  whenAnswered(writes: readonly PendingCommand[]): () => boolean {
    const left = [...this.#orphans, ...writes];
    return () => {
      while (left.at(-1)?.isSettled === true) left.pop();
      return left.length === 0;
    };
  }

  /** A pause under way is neither shortened nor weakened. */
  start(mode: 'write' | 'all', milliseconds: number): void {
    if (this.#mode !== 'all') this.#mode = mode;
    this.#until = Math.max(this.#until, this.#options.monotonicMs() + milliseconds);
    this.#check();
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#until = 0;
    if (this.#mode === 'none') return;
    this.#mode = 'none';
    this.#options.onEnd();
  }

  #check(): void {
    clearTimeout(this.#timer);
    const left = this.#until - this.#options.monotonicMs();
    if (left <= 0) return this.end();
    this.#timer = setTimeout(() => this.#check(), Math.min(left, timerMsMax));
  }
}

/** A longer timer fires at once. */
const timerMsMax = 2 ** 31 - 1;
