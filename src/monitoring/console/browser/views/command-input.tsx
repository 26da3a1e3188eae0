// The input line of the command box, with completion and earlier lines.

import { useEffect, useRef, useState } from 'preact/hooks';
import { CommandDocs, hasSecret } from '../../../../../resp/text/index.js';
import { Connection } from '../connection.js';
import { focus, submitted } from '../parts.js';

interface Props {
  /** Oldest first. A line that is run is appended. */
  readonly earlier: string[];
  readonly isBusy: boolean;
  readonly onRun: (line: string) => void;
  readonly onStop: () => void;
}

const candidatesMax = 16;

export function CommandInput({ earlier, isBusy, onRun, onStop }: Props) {
  const [line, setLine] = useState('');
  const docs = useCommandDocs();
  const input = useRef<HTMLInputElement>(null);
  const stepsBack = useRef(0);
  useEffect(() => focus(input.current), [isBusy]);
  const [candidates, word] = (line && docs?.complete(line)) || [[], ''];
  const complete = (text: string): void => {
    setLine(line.slice(0, line.length - word.length) + text);
    focus(input.current);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const completion =
      candidates.length === 1 ? `${candidates[0]!.trim()} ` : commonPrefix(candidates);
    // With nothing to complete, Tab moves the focus as usual.
    if (event.key === 'Tab' && !event.shiftKey && word && completion.length > word.length) {
      complete(completion);
    } else if (event.key === 'ArrowUp' || event.key === 'ArrowDown') {
      const wanted = stepsBack.current + (event.key === 'ArrowUp' ? 1 : -1);
      if (wanted < 0 || wanted > earlier.length) return;
      stepsBack.current = wanted;
      setLine(earlier[earlier.length - wanted] ?? '');
    } else if (event.key === 'Escape' && isBusy) onStop();
    else return;
    event.preventDefault();
  };
  const run = (): void => {
    if (isBusy || line.trim() === '') return;
    if (!hasSecret(line) && line !== earlier.at(-1)) earlier.push(line);
    stepsBack.current = 0;
    setLine('');
    onRun(line);
  };
  return (
    <form onSubmit={submitted(run)}>
      <div class="bar">
        <input
          class="data"
          aria-label="Command"
          placeholder="SET greeting hello"
          autocomplete="off"
          spellcheck={false}
          ref={input}
          value={line}
          onInput={(event) => setLine(event.currentTarget.value)}
          onKeyDown={onKeyDown}
        />
        {isBusy ? (
          <button key="stop" type="button" onClick={onStop}>
            Stop
          </button>
        ) : (
          <button key="run" type="submit">
            Run
          </button>
        )}
      </div>
      <p class="quiet">
        {docs?.syntax(line) ?? 'Tab completes, ↑ recalls, and Esc stops waiting.'}
      </p>
      <div class="chips">
        {candidates.slice(0, candidatesMax).map((each) => (
          <button type="button" class="data" key={each} onClick={() => complete(`${each.trim()} `)}>
            {each}
          </button>
        ))}
      </div>
    </form>
  );
}

let knownDocs: CommandDocs | undefined;

/** Without the permission for COMMAND DOCS, there is no completion. */
function useCommandDocs(): CommandDocs | undefined {
  const [docs, setDocs] = useState(knownDocs);
  useEffect(() => {
    if (docs !== undefined) return;
    const connection = new Connection(0);
    connection.send([['COMMAND', 'DOCS']]).then(
      ([reply]) => {
        connection.close();
        if (reply!.type !== 'error') knownDocs = new CommandDocs(reply!);
        setDocs(knownDocs);
      },
      () => setDocs(undefined),
    );
  }, []);
  return docs;
}

function commonPrefix(words: readonly string[]): string {
  let [prefix = ''] = words;
  while (!words.every((word) => word.startsWith(prefix))) prefix = prefix.slice(0, -1);
  return prefix;
}
