// The shell at a terminal: prompt, line editing, completion and Ctrl-C.

import readline from 'node:readline';
import type { CommandDocs } from '../../../resp/text/index.js';
import { keywordAt, mayLogIn } from './command.js';
import { printHelp } from './help.js';
import { belongsInHistory, HistoryFile, historyLines } from './history-file.js';
import { commandOf } from './input.js';
import { notice } from './output.js';
import type { Session } from './session.js';

export class InteractiveShell {
  readonly #session: Session;
  readonly #screen = process.stdout.isTTY ? process.stdout : process.stderr;
  readonly #editor: readline.Interface;
  /** Lines that were typed or pasted and have not run yet. */
  readonly #pending: string[] = [];
  #docs: CommandDocs | undefined;
  #isClosed = false;
  /** Set while the prompt waits for a line. */
  #wake: (() => void) | undefined;

  constructor(session: Session, docs: CommandDocs | undefined) {
    this.#session = session;
    this.#docs = docs;
    const history = new HistoryFile();
    this.#editor = readline.createInterface({
      input: process.stdin,
      output: this.#screen,
      history: history.load(),
      historySize: historyLines,
      completer: (line: string) => this.#complete(line),
    });
    this.#editor.on('history', (lines) => {
      if (!belongsInHistory(lines[0] ?? '')) lines.shift();
    });
    this.#editor.on('line', (line) => {
      history.add(line);
      this.#pending.push(line);
      this.#wake?.();
    });
    this.#editor.on('close', () => {
      this.#isClosed = true;
      this.#wake?.();
    });
    this.#editor.on('SIGINT', () => this.#onCtrlC());
    // The editor stays paused after Ctrl-Z and `fg`.
    this.#editor.on('SIGCONT', () => this.#editor.resume());
  }

  async run(): Promise<void> {
    this.#screen.write('Type "help" for help, and "exit" to leave.\n');
    for (let line = await this.#next(); line !== undefined; line = await this.#next()) {
      try {
        await this.#execute(line);
      } catch (error) {
        notice((error as Error).message);
        // They may depend on the command that has failed.
        this.#dropPending();
      }
    }
  }

  async #next(): Promise<string | undefined> {
    if (this.#pending.length === 0 && !this.#isClosed) {
      this.#editor.setPrompt(this.#session.prompt);
      this.#editor.prompt(true);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      this.#wake = undefined;
      if (this.#isClosed) this.#screen.write('\n');
    }
    return this.#pending.shift();
  }

  async #execute(line: string): Promise<void> {
    const command = commandOf(Buffer.from(line));
    const name = keywordAt(command, 0);
    if (name === 'exit' || name === 'quit') {
      this.#dropPending();
      this.#editor.close();
    } else if (name === 'clear') {
      readline.cursorTo(this.#screen, 0, 0);
      readline.clearScreenDown(this.#screen);
    } else if (name === 'help' || name === '?') await printHelp(this.#session, command);
    else if (command.length > 0) {
      const isAccepted = await this.#session.run(command);
      if (isAccepted && mayLogIn(command)) this.#docs = await this.#session.docs();
    }
  }

  #complete(line: string): [string[], string] {
    const [candidates, word] = this.#docs?.complete(line) ?? [[], ''];
    return [candidates.length === 1 ? [`${candidates[0]} `] : candidates, word];
  }

  #onCtrlC(): void {
    if (this.#wake === undefined) {
      this.#dropPending();
      this.#session.interrupt();
    } else if (this.#editor.line === '' || process.env.TERM === 'dumb') {
      // On a dumb terminal the editor cannot clear the line, which would run with the next one.
      this.#editor.close();
    } else {
      this.#editor.write(null, { ctrl: true, name: 'e' });
      this.#editor.write(null, { ctrl: true, name: 'u' });
    }
  }

  #dropPending(): void {
    const { length } = this.#pending.splice(0);
    if (length > 0) notice(`skipped the next ${length === 1 ? 'line' : `${length} lines`}`);
  }
}
