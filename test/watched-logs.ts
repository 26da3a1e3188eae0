// The logs of the processes that tests have started. `failure-logs.ts` adds their ends to a failure.

const linesMax = 15;
const lineLengthMax = 400;

export interface WatchedLog {
  /** The log is about to vanish. Its end is kept, because the running test may still fail. */
  close(): void;
}

interface Entry {
  readonly title: string;
  read: () => string;
  isClosed: boolean;
}

const entries = new Set<Entry>();

export function watchLog(title: string, read: () => string): WatchedLog {
  const entry: Entry = { title, read, isClosed: false };
  entries.add(entry);
  return {
    close: () => {
      const end = endOf(entry.read());
      entry.read = () => end;
      entry.isClosed = true;
    },
  };
}

export function forgetClosedLogs(): void {
  for (const entry of entries) if (entry.isClosed) entries.delete(entry);
}

/** Empty if no log is watched. */
export function endsOfLogs(): string {
  return [...entries]
    .map(({ title, read }) => `\n\nThe end of the log of ${title}:\n${endOf(read())}`)
    .join('');
}

function endOf(log: string): string {
  const lines = log.trimEnd().split('\n').slice(-linesMax);
  return lines.map((line) => line.slice(0, lineLengthMax)).join('\n');
}
