// Scripts and functions with the flag `no-writes` run during CLIENT PAUSE WRITE, as reads. A proxy
// keeps no scripts, so for EVALSHA and FCALL it first asks a group for the flags.

import {
  isErrorReply,
  type MapReply,
  type Reply,
  type SetReply,
  type SimpleStringReply,
} from '../../resp/internal.js';
import {
  type Command,
  commandSlots,
  findCommand,
  readFormOf,
  versionOfCommand,
} from '../../sqlite-sm/internal.js';
import { PendingRead } from '../link/index.js';
import { StandIn } from './base-port/cross-group/stand-in.js';
import type { Connection } from './connection/connection.js';
import type { DispatchParts } from './dispatch-parts.js';

interface Lookup {
  /** Of the held command. */
  readonly args: readonly Buffer[];
  /** Its digest, or the name of its function. */
  readonly called: Buffer;
  isReadOnly: boolean | undefined;
}

const words = (text: string): Buffer[] => text.split(' ').map((word) => Buffer.from(word));

export class PausedScripts {
  readonly #parts: DispatchParts;
  readonly #lookups = new WeakMap<Connection, Lookup>();

  constructor(parts: DispatchParts) {
    this.#parts = parts;
  }

  /** The name of the command that runs it as a read. Undefined: the command has been held. */
  readFormOrHold(
    connection: Connection,
    command: Command,
    args: readonly Buffer[],
  ): string | undefined {
    const { scripts, policy, outcomes } = this.#parts;
    const known = scripts.readFormOf(args);
    if (known !== undefined) return known;
    const isByName = command.name === 'evalsha' || command.name === 'fcall';
    if (!isByName || policy.groups === undefined) return void outcomes.hold(connection, 'pause');
    const lookup = this.#lookups.get(connection);
    const isOfThis = lookup?.args === args && lookup.called.equals(args[1]!);
    if (!isOfThis) return void this.#lookUp(connection, command, args);
    if (lookup.isReadOnly === true) return `${command.name}_ro`;
    return void outcomes.hold(connection, lookup.isReadOnly === undefined ? 'order' : 'pause');
  }

  #lookUp(connection: Connection, command: Command, args: readonly Buffer[]): false {
    const { policy, outcomes, timers } = this.#parts;
    const { router, log } = policy;
    const { session } = connection;
    // An earlier command may load the script.
    if (connection.hasPending) return outcomes.hold(connection, 'order');
    const slot = commandSlots(command, session.database, args)[0] ?? 0;
    const { kind } = router.routeOfSlot(slot, true, session);
    if (kind !== 'here')
      return outcomes.hold(connection, kind === 'busy' ? 'overload' : 'election');
    const called = Buffer.from(args[1]!);
    const isScript = command.name === 'evalsha';
    const question = isScript
      ? [...words('script|show show'), called]
      : words('function|list list');
    if (!log.hasVersion(versionOfCommand(findCommand(question[0]!)!, 0, question), slot)) {
      return outcomes.hold(connection, 'pause');
    }
    const lookup: Lookup = { args, called, isReadOnly: undefined };
    this.#lookups.set(connection, lookup);
    const target = new StandIn(connection, (reply) => {
      const isReadOnly = isScript ? isReadOnlySource : hasReadOnlyFunction;
      lookup.isReadOnly = !isErrorReply(reply) && isReadOnly(reply, called);
      timers.atTurnEnd(() => connection.resume());
    });
    log.requestRead(new PendingRead(target, 0, slot, question));
    return outcomes.hold(connection, 'order');
  }
}

function isReadOnlySource(source: Reply): boolean {
  return readFormOf([...words('eval'), Buffer.from(source as Uint8Array)]) !== undefined;
}

/** In the reply to FUNCTION LIST. Names of functions are compared without regard to case. */
function hasReadOnlyFunction(libraries: Reply, called: Buffer): boolean {
  const name = called.toString('latin1').toLowerCase();
  const found = (libraries as Reply[])
    .flatMap((library) => fieldOf(library, 'functions') as Reply[])
    .find((each) => String(fieldOf(each, 'name')).toLowerCase() === name);
  if (found === undefined) return false;
  const { members } = fieldOf(found, 'flags') as SetReply;
  return members.some((flag) => (flag as SimpleStringReply).text === 'no-writes');
}

function fieldOf(map: Reply, field: string): Reply | undefined {
  return (map as MapReply).entries.find(([name]) => String(name) === field)?.[1];
}
