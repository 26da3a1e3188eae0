// A state machine without Raft, for benches: on real files, but without waiting for the disk where
// a server has to.

import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { nodeFiles } from '../raft/internal.js';
import {
  type CommandKind,
  commandByteLength,
  encodeCommand,
  type MachineFiles,
  type MachineTimers,
  type ReplySink,
  SqliteStateMachine,
  writeKind,
} from '../sqlite-sm/internal.js';

export const benchFiles: MachineFiles = {
  readFile: (name) => (fs.existsSync(name) ? fs.readFileSync(name) : undefined),
  writeFileDurably: (name, bytes) => fs.writeFileSync(name, bytes),
  unlinkDurably: (name) => fs.rmSync(name, { force: true }),
  stat(name) {
    const stat = fs.statSync(name, { bigint: true, throwIfNoEntry: false });
    if (stat === undefined) return undefined;
    return {
      device: stat.dev,
      inode: stat.ino,
      birthMs: Number(stat.birthtimeMs),
      byteLength: Number(stat.size),
      modifiedNs: stat.mtimeNs,
      changedNs: stat.ctimeNs,
    };
  },
  open: (name, mode) => nodeFiles.open(name, mode),
  copy: (source, target, done) => fs.copyFile(source, target, (error) => done(error ?? undefined)),
  copySync: (source, target) => fs.copyFileSync(source, target),
};

/** The machine's timer, fired between entries, as in an event loop that is always busy. */
export class BenchTimer implements MachineTimers {
  #callback: (() => void) | undefined;
  #dueMs = 0;

  after(milliseconds: number, callback: () => void): () => void {
    this.#callback = callback;
    this.#dueMs = performance.now() + milliseconds;
    return () => {
      this.#callback = undefined;
    };
  }

  /** Returns whether it fired. */
  fireIfDue(): boolean {
    const callback = this.#callback;
    if (callback === undefined || performance.now() < this.#dueMs) return false;
    this.#callback = undefined;
    callback();
    return true;
  }
}

export function openMachine(
  directory: string,
  timers: MachineTimers,
  givesBulks = false,
): SqliteStateMachine {
  return SqliteStateMachine.open({
    directory,
    bootId: 'bench',
    files: benchFiles,
    timers,
    random: Math.random,
    givesBulks,
    clock: { monotonicMs: () => performance.now() },
  });
}

export function payloadOf(
  commands: readonly Buffer[][],
  kind: CommandKind = writeKind,
  db = 0,
): Buffer {
  const payload = Buffer.alloc(commands.reduce((sum, args) => sum + commandByteLength(args), 0));
  let offset = 0;
  for (const args of commands) offset = encodeCommand(payload, offset, kind, db, args);
  return payload;
}

export function applyNext(
  machine: SqliteStateMachine,
  payload: Buffer,
  stamp = 1e12,
  sink: ReplySink = { reply: () => {} },
): void {
  const index = machine.appliedIndex + 1;
  machine.apply({ index, term: 1, stamp, kind: 'command', payload }, sink);
}

/** Removes the directory at the end. */
export function inTemporaryDirectory(run: (directory: string) => void): void {
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
  try {
    run(directory);
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
}
