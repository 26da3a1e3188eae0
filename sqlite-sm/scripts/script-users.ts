// Users who may not do everything, as their scripts meet them. The records of the scripts say what
// they may do (permissions-codec.ts).

import { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply } from '../../resp/internal.js';
import { luaPrices } from '../base/prices/scripts.js';
import {
  type CheckedCommand,
  type Permissions,
  type Refusal,
  refusalOf,
} from '../keyspace/command-api/permissions.js';

export interface ScriptUser {
  /** With a character a byte. */
  readonly name: string;
  readonly permissions: Permissions;
}

/** Reads the bytes in a record. It has to know all commands, so it comes from above. */
export type DecodeUser = (bytes: Buffer) => ScriptUser;

export class LimitedUser {
  /** For messages. */
  readonly name: string;
  readonly #permissions: Permissions;
  readonly #byteLength: number;

  constructor({ name, permissions }: ScriptUser, byteLength: number) {
    this.name = Buffer.from(name, 'latin1').toString();
    this.#permissions = permissions;
    this.#byteLength = byteLength;
  }

  /** What it costs to check the names of keys and channels. */
  stepsFor(names: readonly Buffer[]): number {
    let bytes = 1;
    for (const name of names) bytes += name.length + 1;
    return Math.ceil((bytes * this.#byteLength) / luaPrices.comparedBytesPerStep);
  }

  /** As `redis.acl_check_cmd` tells it: the options of SORT do not count. */
  allows(command: CheckedCommand, args: readonly Buffer[], database: number): boolean {
    const refusal = refusalOf(this.#permissions, command, args, database);
    return refusal === undefined || refusal.lacks === 'option';
  }

  /** Undefined when the command is allowed. */
  refusalOf(
    command: CheckedCommand,
    args: readonly Buffer[],
    database: number,
  ): Refusal | undefined {
    return refusalOf(this.#permissions, command, args, database);
  }

  replyTo({ lacks, name }: Refusal): ErrorReply {
    switch (lacks) {
      case 'command':
        return failure(`User ${this.name} has no permissions to run the '${name}' command`);
      case 'option':
        // SORT itself says so in Redis.
        return errorReply(`ERR ${name} option of SORT denied due to insufficient ACL permissions.`);
      case 'database':
        return failure('No permissions to access database');
      default:
        return failure(`No permissions to access a ${lacks}`);
    }
  }
}

function failure(text: string): ErrorReply {
  return errorReply(`ERR ACL failure in script: ${text}`);
}

/** Others are forgotten when there are more, or longer ones. */
const usersMax = 1000;
const usersBytesMax = 4 * 1024 * 1024;

/** The users whose scripts were run lately. */
export class ScriptUsers {
  readonly #known = new Map<string, LimitedUser>();
  #knownBytes = 0;
  #lastBytes: Buffer = Buffer.alloc(0);
  #last: LimitedUser | undefined;
  readonly #decode: DecodeUser;

  constructor(decode: DecodeUser) {
    this.#decode = decode;
  }

  /** `bytes` as in the record. */
  find(bytes: Buffer): LimitedUser {
    if (this.#last !== undefined && this.#lastBytes.equals(bytes)) return this.#last;
    // The bytes are those of an entry, whose memory is used again.
    this.#lastBytes = Buffer.from(bytes);
    const key = bytes.toString('latin1');
    this.#last = this.#known.get(key) ?? this.#add(key, bytes);
    return this.#last;
  }

  #add(key: string, bytes: Buffer): LimitedUser {
    this.#knownBytes += bytes.length;
    if (this.#known.size >= usersMax || this.#knownBytes > usersBytesMax) {
      this.#known.clear();
      this.#knownBytes = bytes.length;
    }
    const user = new LimitedUser(this.#decode(bytes), bytes.length);
    this.#known.set(key, user);
    return user;
  }
}
