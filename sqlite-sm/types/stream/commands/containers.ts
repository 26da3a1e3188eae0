// The common part of XGROUP and XINFO, whose subcommands stand behind their names.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, type Reply } from '../../../../resp/internal.js';
import {
  type Command,
  containerRefusal,
  findSubcommand,
} from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';

/** `containerOf`: the container, which is known only when its table is complete. */
export function runContainer(containerOf: () => Command) {
  return (keyspace: Keyspace, args: readonly Buffer[]): Reply => {
    const container = containerOf();
    const refusal = containerRefusal(container, args);
    return refusal ?? (findSubcommand(container, args) as Command).run(keyspace, args);
  };
}

export function noGroupReply(group: Buffer, key: Buffer): ErrorReply {
  return errorReply(`NOGROUP No such consumer group '${group}' for key name '${key}'`);
}
