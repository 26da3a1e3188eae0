// The unfinished output of a command: a hidden directory beside its destination, on the same disk.
//
//   .holt-backup-x1y2z3/   lock         held while the command runs
//                          …            becomes visible when it is renamed at the end
//
// It is removed when the command ends, also when it is interrupted. A killed command leaves it
// behind without its lock, and the next command that works there removes it.

import fs from 'node:fs';
import { join } from 'node:path';
import { lockDirectory } from './directory-lock.js';

export interface Scratch {
  readonly path: string;
  remove(): void;
}

export interface ScratchOptions {
  /** Created when it is missing. */
  readonly parent: string;
  readonly purpose: 'backup' | 'export' | 'restore' | 'recover' | 'undo' | 'verify';
  /**
   * Remove it when a signal ends the command. A command that works for minutes without a pause must
   * not use this: it would notice the signal only afterwards.
   */
  readonly heedsSignals: boolean;
}

/** The second and the third alternative are names that release 0.1.0 gave. */
const scratchName =
  /^(\.holt-(backup|export|restore|recover|undo|verify)-\w{6}|\..+-[0-9a-f]{8}\.partial|holt-verify-\w{6})$/;
const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

export function makeScratch({ parent, purpose, heedsSignals }: ScratchOptions): Scratch {
  fs.mkdirSync(parent, { recursive: true });
  removeAbandoned(parent);
  // Under its final name, another command would take it for abandoned until it is locked.
  const unlocked = fs.mkdtempSync(join(parent, '.holt-new-'));
  const path = join(parent, `.holt-${purpose}-${unlocked.slice(-6)}`);
  let unlock: () => void;
  try {
    unlock = lockDirectory(unlocked);
    fs.renameSync(unlocked, path);
  } catch (error) {
    removeDirectory(unlocked);
    throw error;
  }
  function remove(): void {
    for (const signal of signals) process.off(signal, onSignal);
    process.off('exit', remove);
    unlock();
    removeDirectory(path);
  }
  function onSignal(signal: NodeJS.Signals): void {
    remove();
    // No handler is left: the signal ends the command, and the shell sees the reason.
    process.kill(process.pid, signal);
  }
  if (heedsSignals) for (const signal of signals) process.on(signal, onSignal);
  process.on('exit', remove);
  return { path, remove };
}

function removeAbandoned(parent: string): void {
  for (const name of fs.readdirSync(parent)) {
    const path = join(parent, name);
    if (!scratchName.test(name) || !isAbandoned(path)) continue;
    removeDirectory(path);
    process.stderr.write(`removed "${path}", which an interrupted command had left\n`);
  }
}

/** Another command may create the lock file again meanwhile, to see whether it is abandoned. */
function removeDirectory(path: string): void {
  fs.rmSync(path, { recursive: true, force: true, maxRetries: 5, retryDelay: 10 });
}

function isAbandoned(path: string): boolean {
  try {
    lockDirectory(path)();
    return true;
  } catch {
    // Another command is using it, or it belongs to another user.
    return false;
  }
}
