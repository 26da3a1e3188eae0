// Lines that stay in place on a terminal and are updated once a second.
//
// The view is ordinary output and does not switch to another screen, so its last state stays in the
// scrollback. To update it, the cursor moves up by the number of rows of the last drawing and
// overwrites them, and each line erases the rest of the old one, all in one write. So nothing
// flickers. No mode of the terminal is changed, not even the cursor is hidden, so nothing has to be
// restored however the process exits.
//
// When the output is not a terminal, lines are printed only when something has changed.

import type { LocalCluster } from './local-cluster.js';
import { type ClusterStatus, pollStatus } from './status.js';
import { changedFacts, exampleLines, facts, statusLines } from './status-text.js';

/** The part of `process.stdout` that the view needs. */
export interface Screen {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
}

const periodMs = 1000;
/** For a terminal that does not report its size, or reports 0. */
const usualColumns = 80;
const usualRows = 24;
/** Each dashboard shows the whole cluster, and more addresses would displace the status. */
const dashboardsShown = 6;

const toLineStart = '\r';
const eraseToLineEnd = '\x1b[K';
const eraseBelow = '\x1b[J';

/**
 * Shows the cluster until `ended` is aborted, or `isLast` accepts a status. `hints` are the last
 * lines of the drawing.
 */
export async function showCluster(
  cluster: LocalCluster,
  screen: Screen,
  hints: readonly string[],
  ended: AbortSignal,
  isLast: (status: ClusterStatus) => boolean = () => false,
): Promise<void> {
  const view = screen.isTTY === true ? new Drawing(screen, hints) : new History(screen);
  try {
    for await (const status of pollStatus(cluster, periodMs, ended)) {
      view.show(status);
      if (isLast(status)) break;
    }
  } finally {
    view.end();
  }
}

export class Drawing {
  readonly #screen: Screen;
  readonly #hints: readonly string[];
  /** The lines on the screen, above the cursor. */
  #drawn: readonly string[] = [];

  constructor(screen: Screen, hints: readonly string[]) {
    this.#screen = screen;
    this.#hints = hints;
  }

  show(status: ClusterStatus): void {
    const below = ['', ...exampleLines(status, dashboardsShown), ...this.#hints].flatMap((line) =>
      wrapped(line, this.#columns - 1),
    );
    const rows = this.#rows - 1 - below.length;
    this.draw([...statusLines(status, { columns: this.#columns, rows, withPid: false }), ...below]);
  }

  draw(lines: readonly string[]): void {
    const columns = this.#columns;
    // A line that wraps, or more lines than fit, would make the count of rows wrong.
    const visible = lines.slice(0, this.#rows - 1).map((line) => line.slice(0, columns - 1));
    const up = rowsTaken(this.#drawn, columns);
    this.#screen.write(
      (up === 0 ? '' : `\x1b[${up}A`) +
        toLineStart +
        visible.map((line) => `${line}${eraseToLineEnd}\n`).join('') +
        eraseBelow,
    );
    this.#drawn = visible;
  }

  get #columns(): number {
    return this.#screen.columns || usualColumns;
  }

  get #rows(): number {
    return this.#screen.rows || usualRows;
  }

  /** Erases the `^C` that the terminal echoed. */
  end(): void {
    this.#screen.write(`${toLineStart}${eraseBelow}`);
  }
}

/** Breaks a line at spaces, because an address or command is useless when it is cut off. */
function wrapped(line: string, width: number): string[] {
  if (line.length <= width) return [line];
  const space = line.lastIndexOf(' ', width);
  const end = space > 0 ? space : Math.max(1, width);
  return [line.slice(0, end), ...wrapped(line.slice(end).trimStart(), width)];
}

/** If the terminal has become narrower, the lines on the screen are wrapped. */
function rowsTaken(lines: readonly string[], columns: number): number {
  return lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / columns)), 0);
}

class History {
  readonly #screen: Screen;
  #known: ReadonlyMap<string, string> = new Map();

  constructor(screen: Screen) {
    this.#screen = screen;
  }

  show(status: ClusterStatus): void {
    const isFirst = this.#known.size === 0;
    const now = facts(status);
    const lines = changedFacts(this.#known, now);
    this.#known = now;
    if (isFirst) lines.push(...exampleLines(status));
    for (const line of lines) this.#screen.write(`${line}\n`);
  }

  end(): void {}
}
