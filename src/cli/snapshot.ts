// `holt snapshot`: has one replica take a snapshot now, and prints its directory when it is
// complete.

import { AdminClient, type AdminReply, AdminReplyError } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { parseAddress } from '../options/index.js';
import { type AccessArguments, accessOf } from './access.js';

export interface SnapshotArguments extends AccessArguments {
  /** `host:port` for clients. */
  readonly connect: string;
  readonly hold: boolean;
}

export async function runSnapshot(args: SnapshotArguments): Promise<void> {
  const words = ['HOLT', 'SNAPSHOT', ...(args.hold ? ['HOLD'] : [])];
  const reply = await withReplica(args, (client) => client.command(...words));
  process.stdout.write(`${snapshotLine(reply, args.hold)}\n`);
}

/**
 * Connects to one replica, for requests without a time limit: a snapshot copies all data. Throws
 * `DirectoryError`, also for errors of the connection in `use`.
 */
export async function withReplica<Result>(
  args: AccessArguments & Pick<SnapshotArguments, 'connect'>,
  use: (client: AdminClient) => Promise<Result>,
  answerMs = 0,
): Promise<Result> {
  const address = parseAddress(args.connect);
  if (address === undefined) throw new DirectoryError(`"${args.connect}" is not host:port`);
  const access = accessOf(args);
  let client: AdminClient | undefined;
  try {
    client = await AdminClient.connect(address.host, address.port, access, answerMs);
    return await use(client);
  } catch (cause) {
    if (cause instanceof DirectoryError) throw cause;
    const { message } = cause as Error;
    const text =
      cause instanceof AdminReplyError
        ? message.replace(/^ERR /, '')
        : `no answer from ${args.connect}: ${message}`;
    throw new DirectoryError(text, { cause });
  } finally {
    client?.close();
  }
}

/** Describes the snapshot of a RESP2 reply, where a map is a list of names and values. */
export function snapshotLine(reply: AdminReply, isHeld: boolean): string {
  const [, index, , bytes, , directory] = reply as readonly AdminReply[];
  const held = isHeld ? ', held' : '';
  return `snapshot of index ${index}, ${bytes} bytes${held}: ${directory}`;
}
