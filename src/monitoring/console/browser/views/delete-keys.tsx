// The dialog that deletes all keys of a search. It first collects their names, and deletes only
// those, so a key that is created after the count is not deleted unseen.

import { useEffect, useState } from 'preact/hooks';
import { counted, countText } from '../../../page/wording.js';
import type { Bytes } from '../bytes.js';
import { type Command, Connection, checked } from '../connection.js';
import { closeDialog, data, Problem, showModal, submitted } from '../parts.js';
import { currentDatabase } from '../route.js';
import { keysPerRequest, scanKeys } from '../scan.js';

interface Props {
  readonly pattern: Bytes;
  /** Options of SCAN. */
  readonly filter: Command;
  readonly onClose: () => void;
}

/** The browser holds the names. Beyond this, the person repeats the deletion. */
const nameBytesMax = 64 * 2 ** 20;
const keysPerStep = 5000;
const requestBytesMax = 2 ** 20;
const examplesMax = 5;

export function DeleteKeys({ pattern, filter, onClose }: Props) {
  const [connection] = useState(() => new Connection(currentDatabase()));
  const [count, setCount] = useState(0);
  const [found, setFound] = useState<{ keys: Bytes[]; isAll: boolean }>();
  const [deleted, setDeleted] = useState<number>();
  const [error, setError] = useState<Error>();
  useEffect(() => {
    collect(connection, filter, setCount).then(setFound, setError);
    return () => connection.close();
  }, []);
  const confirm = submitted(() => {
    setDeleted(0);
    unlink(connection, found!.keys, setDeleted).then(onClose, setError);
  });
  return (
    <dialog class="box" aria-label="Delete keys" ref={showModal} onClose={onClose}>
      <form class="fields" onSubmit={confirm}>
        <h2>Delete keys: {data(pattern)}</h2>
        <p role="status">
          {found === undefined
            ? `Counting: ${counted(count, 'key')} so far…`
            : deleted === undefined
              ? `This deletes ${counted(count, 'key')} of database ${currentDatabase()}.`
              : `Deleted ${countText(deleted)} of ${counted(count, 'key')}.`}
          {found?.isAll === false && ' There are more. Repeat the deletion for those.'}
        </p>
        <div>
          {found?.keys.slice(0, examplesMax).map((key) => (
            <div key={key}>{data(key)}</div>
          ))}
          {found && count > examplesMax && (
            <span class="quiet">and {countText(count - examplesMax)} more</span>
          )}
        </div>
        <Problem error={error} />
        <div class="bar pager">
          <button type="button" onClick={closeDialog}>
            {deleted === undefined ? 'Cancel' : error ? 'Close' : 'Stop'}
          </button>
          <button
            type="submit"
            class="failure"
            disabled={!found || count === 0 || deleted !== undefined}
          >
            Delete {found && counted(count, 'key')}
          </button>
        </div>
      </form>
    </dialog>
  );
}

async function collect(connection: Connection, filter: Command, report: (count: number) => void) {
  const keys = new Set<Bytes>();
  let cursor: string | undefined = '0';
  for (let bytes = 0; cursor !== undefined && bytes < nameBytesMax;) {
    const page = await scanKeys(connection, cursor, filter, keysPerStep);
    for (const key of page.keys) {
      keys.add(key);
      bytes += key.length;
    }
    report(keys.size);
    cursor = page.next;
  }
  return { keys: [...keys], isAll: cursor === undefined };
}

async function unlink(connection: Connection, keys: Bytes[], report: (count: number) => void) {
  for (let at = 0; at < keys.length;) {
    // A command for each key: one with keys of several groups would need a two-phase commit.
    const commands: Command[] = [];
    const end = Math.min(keys.length, at + 5 * keysPerRequest);
    for (let bytes = 0; at < end && bytes < requestBytesMax; at++) {
      commands.push(['UNLINK', keys[at]!]);
      bytes += keys[at]!.length;
    }
    const replies = await connection.pipeline(commands);
    report(at - replies.filter((reply) => reply instanceof Error).length);
    replies.forEach(checked);
  }
}
