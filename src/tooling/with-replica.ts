// The connection of a command that asks one replica, and its errors as sentences.

import { AdminClient, AdminReplyError } from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { parseAddress } from '../options/index.js';
import { type AccessArguments, accessOf } from './access.js';

/**
 * Connects to one replica, for requests without a time limit: a snapshot copies all data. Throws
 * `DirectoryError`, also for errors of the connection in `use`.
 */
export async function withReplica<Result>(
  args: AccessArguments & { readonly connect: string },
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
