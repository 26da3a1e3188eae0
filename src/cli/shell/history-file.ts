// The lines of earlier shells. Each is appended at once, so that several shells can share the file.

import fs from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { hasSecret } from '../../../resp/text/index.js';
import { notice } from './output.js';

export const historyLines = 1000;
const lineLengthMax = 16 * 1024;

export function belongsInHistory(line: string): boolean {
  return (
    line.length <= lineLengthMax &&
    /^\S/.test(line) &&
    !/(?!\t)\p{Cc}/u.test(line) &&
    !hasSecret(line)
  );
}

export class HistoryFile {
  #hasFailed = false;

  /** The newest line first. */
  load(): string[] {
    let kept: string[] = [];
    this.#use((path) => {
      const lines = fs.existsSync(path) ? fs.readFileSync(path, 'utf8').split('\n') : [];
      kept = lines.filter(belongsInHistory).slice(-historyLines);
      if (lines.length > 2 * historyLines) fs.writeFileSync(path, `${kept.join('\n')}\n`);
    });
    return kept.reverse();
  }

  add(line: string): void {
    if (!belongsInHistory(line)) return;
    this.#use((path) => fs.appendFileSync(path, `${line}\n`, { mode: 0o600 }));
  }

  /** The shell also works without a writable home directory, as in a container. */
  #use(action: (path: string) => void): void {
    try {
      if (!this.#hasFailed) action(join(homedir(), '.holt_history'));
    } catch (error) {
      this.#hasFailed = true;
      notice(`the history is not saved: ${(error as Error).message}`);
    }
  }
}
