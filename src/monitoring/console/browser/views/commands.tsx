// The command box. Its commands share a connection, so MULTI and SELECT work as in a shell.

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import {
  formatReply,
  hasSecret,
  splitLine,
  textOf,
  type Value,
} from '../../../../../resp/text/index.js';
import { fromArray } from '../bytes.js';
import { Connection } from '../connection.js';
import { currentDatabase } from '../route.js';
import { CommandInput } from './command-input.js';

interface Line {
  readonly kind: 'input' | 'reply' | 'error';
  readonly text: string;
}

const linesMax = 200;
const charactersMax = 100_000;

export function Commands({ isShown }: { isShown: boolean }) {
  const [lines, setLines] = useState<readonly Line[]>([]);
  const [isBusy, setBusy] = useState(false);
  const earlier = useRef<string[]>([]);
  const connection = useRef<Connection | undefined>(undefined);
  const database = useRef(currentDatabase());
  const log = useRef<HTMLDivElement>(null);
  const stop = () => connection.current?.close();
  useEffect(() => stop, []);
  useLayoutEffect(() => void log.current?.scrollTo(0, log.current.scrollHeight), [lines, isShown]);
  const print = (...added: Line[]) => setLines((old) => [...old, ...added].slice(-linesMax));

  const send = async (words: string[]): Promise<void> => {
    connection.current ??= new Connection(database.current);
    const name = words[0]!.toLowerCase();
    const replies = await connection.current.send([words]).catch(({ message }: Error) => {
      throw new Error(`${message} The command may have run.`);
    });
    print(...replies.map(lineOf));
    const status = replies[0]!.type === 'status' && textOf(replies[0]!);
    if (name === 'select' && status === 'OK') database.current = Number(words[1]);
    if (replies[0]!.type === 'error' || status === 'QUEUED') return;
    while (/^([ps]?subscribe|monitor)$/.test(name)) {
      print(...(await connection.current.send([])).slice(-linesMax).map(lineOf));
    }
  };
  const run = async (line: string): Promise<void> => {
    print({ kind: 'input', text: hasSecret(line) ? '(a command with a secret)' : line });
    const words = splitLine(line)?.map(fromArray);
    if (!words?.length) return print({ kind: 'error', text: 'The quotes do not match.' });
    setBusy(true);
    await send(words).catch(({ message }: Error) => {
      connection.current = undefined;
      const text = `${message} The next command uses a new connection.`;
      print({ kind: 'error', text });
    });
    setBusy(false);
  };

  return (
    isShown && (
      <section class="box" aria-label="Commands">
        <div class="transcript" role="log" ref={log}>
          {lines.map((line) => (
            <pre key={line} class={line.kind}>
              {line.text}
            </pre>
          ))}
        </div>
        {database.current !== currentDatabase() && (
          <p>Commands run in database {database.current}.</p>
        )}
        <CommandInput earlier={earlier.current} isBusy={isBusy} onRun={run} onStop={stop} />
      </section>
    )
  );
}

function lineOf(reply: Value): Line {
  const kind = reply.type === 'error' ? 'error' : 'reply';
  let text = '';
  for (const piece of formatReply(reply, 'pretty')) {
    text += piece;
    if (text.length <= charactersMax) continue;
    return { kind, text: `${text.slice(0, charactersMax)}\n… The rest of the reply is not shown.` };
  }
  return { kind, text };
}
