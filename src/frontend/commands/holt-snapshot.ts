// HOLT SNAPSHOT: has this replica take a snapshot now, and returns its directory.

import { type Snapshot, snapshotBytes } from '../../../raft/internal.js';
import { errorReply, errors, mapReply, type Reply } from '../../../resp/internal.js';
import { noStateReply } from '../client-errors.js';
import type { ReplicaContext, ServerContext } from '../server-context.js';
import { type Blocking, lowerCase } from './table.js';
import { untilOutcome } from './when-settled.js';

export const snapshotHelp = [
  'SNAPSHOT [HOLD]',
  '    Take a snapshot of this replica, ' +
    'and return its index, bytes and directory. One that is held',
  '    is kept until the file `held` in its directory is removed.',
];

const goesOn = errorReply('ERR the snapshot is still being taken, in the background');

function described({ path, manifest }: Snapshot): Reply {
  return mapReply([
    ['index', manifest.index],
    ['bytes', snapshotBytes(manifest)],
    ['directory', path],
  ]);
}

/** Answers when the snapshot is durable. */
export function blockOnSnapshot(context: ServerContext, args: readonly Buffer[]): Blocking | Reply {
  const [, , option] = args;
  if (args.length > 3 || (option !== undefined && lowerCase(option) !== 'hold')) {
    return errors.syntax;
  }
  const { replica } = context;
  if (replica === undefined) return noStateReply;
  return withNewSnapshot(replica, (snapshot, answer) => {
    if (option === undefined) return answer(described(snapshot));
    replica.snapshots.hold(snapshot, (error) =>
      answer(error === undefined ? described(snapshot) : errorReply(`ERR ${error.message}`)),
    );
  });
}

/** Takes a snapshot, and blocks until `use` has answered. */
export function withNewSnapshot(
  { snapshots }: ReplicaContext,
  use: (snapshot: Snapshot, answer: (reply: Reply) => void) => void,
): Blocking | Reply {
  let outcome: Reply | undefined;
  const answer = (reply: Reply): void => {
    outcome = reply;
  };
  const take = (): void =>
    snapshots.take((error, snapshot) => {
      if (error === undefined) use(snapshot!, answer);
      else answer(errorReply(`ERR ${error.message}`));
    });
  // A snapshot that is already under way may lack the client's last writes.
  if (snapshots.status().isTaking) snapshots.take(take);
  else take();
  return outcome ?? untilOutcome(() => outcome, goesOn);
}
