// The users that a server knows now.
//
// Until the cluster has users of its own there are those of the server's `aclfile`, or only
// `default`, with the password of the option `requirepass`. What a user may do is compiled when a
// client needs it.

import { timingSafeEqual } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { encodePermissions, type Grant, type Permissions } from '../../sqlite-sm/internal.js';
import type { CommandRights } from './command-rights.js';
import {
  allowsAllKeys,
  defaultUser,
  hashOf,
  type KeyRule,
  parseKeyRule,
  type User,
  type UserGrant,
} from './user.js';
import { byName, changeBetween } from './user-list.js';

/** A user of a client: the same object until the user changes. */
export class KnownUser {
  readonly user: User;
  readonly #commands: CommandRights;
  #permissions: Permissions | undefined;
  #isCompiled = false;
  #scriptPermissions: Buffer | undefined;

  constructor(user: User, commands: CommandRights) {
    this.user = user;
    this.#commands = commands;
  }

  /** Undefined: it may do everything. */
  get permissions(): Permissions | undefined {
    if (!this.#isCompiled) {
      this.#permissions = permissionsOf(this.user, this.#commands);
      this.#isCompiled = true;
    }
    return this.#permissions;
  }

  /** Clients that do not log in are `default` then. */
  get needsNoPassword(): boolean {
    return this.user.isOn && this.user.hasNoPassword;
  }

  /** As the records of its scripts have them (`encodePermissions`). */
  get scriptPermissions(): Buffer | undefined {
    const { permissions } = this;
    if (permissions === undefined) return undefined;
    this.#scriptPermissions ??= encodePermissions({ name: this.user.name, permissions });
    return this.#scriptPermissions;
  }

  /** Whether clients that have logged in as `earlier`, of the same name, are this user now. */
  succeeds({ user: earlier }: KnownUser): boolean {
    if (this.user.madeAt === earlier.madeAt) return true;
    // The earlier one is from this server's `aclfile`. The cluster may have taken another file.
    return earlier.madeAt === undefined && isDeepStrictEqual(loginOf(this.user), loginOf(earlier));
  }

  accepts(password: Uint8Array): boolean {
    const { isOn, hasNoPassword, passwords } = this.user;
    if (!isOn || hasNoPassword) return isOn;
    const hash = Buffer.from(hashOf(password));
    return passwords.some((each) => timingSafeEqual(Buffer.from(each), hash));
  }
}

/** `command`: in lower case, as `slowlog|get` for a subcommand. */
export function mayRun({ permissions }: Pick<KnownUser, 'permissions'>, command: string): boolean {
  return permissions?.some(({ commands }) => commands === 'all' || commands.has(command)) ?? true;
}

function loginOf({ hasNoPassword, passwords }: User): object {
  return { hasNoPassword, passwords };
}

export class Users {
  /** What rules may name. */
  readonly commands: CommandRights;
  readonly #byName = new Map<string, KnownUser>();
  #all: readonly User[] = [];
  #source: 'option' | 'file' | 'cluster';
  #given: readonly User[] | undefined;
  readonly #listeners = new Set<() => void>();

  /** `ofFile` hold until the cluster has users. `default` has to be among them. */
  constructor(commands: CommandRights, defaultPassword = '', ofFile?: readonly User[]) {
    this.commands = commands;
    this.#source = ofFile === undefined ? 'option' : 'file';
    this.#set(ofFile ?? [defaultUser(defaultPassword)]);
  }

  /** Whether the cluster has users. */
  get areOfCluster(): boolean {
    return this.#source === 'cluster';
  }

  /** Whether there is only `default`, with the password of the option `requirepass`. */
  get areOfOption(): boolean {
    return this.#source === 'option';
  }

  /** Sorted by name. */
  get all(): readonly User[] {
    return this.#all;
  }

  find(name: string): KnownUser | undefined {
    return this.#byName.get(name);
  }

  /** The user of clients that have not logged in. */
  get default(): KnownUser {
    return this.#byName.get('default') as KnownUser;
  }

  /** Takes the users of the cluster. `default` has to be among them. */
  replace(users: readonly User[]): void {
    if (users === this.#given) return;
    this.#given = users;
    this.#source = 'cluster';
    this.#set(users);
  }

  /** For a change of `requirepass`, which counts only while `areOfOption`. */
  setDefaultPassword(password: string): void {
    if (this.areOfOption) this.#set([defaultUser(password)]);
  }

  /** Returns a function that ends it. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #set(users: readonly User[]): void {
    const sorted = users.toSorted(byName);
    const { changed, gone } = changeBetween(this.#all, sorted);
    this.#all = sorted;
    for (const name of gone) this.#byName.delete(name);
    for (const user of changed) {
      const old = this.#byName.get(user.name);
      // A user that has not changed stays the same object, so its clients need no new check.
      if (old !== undefined && isDeepStrictEqual(old.user, user)) continue;
      this.#byName.set(user.name, new KnownUser(user, this.commands));
    }
    for (const listener of this.#listeners) listener();
  }
}

/** Undefined: everything. */
export function permissionsOf({ grants }: User, commands: CommandRights): Permissions | undefined {
  const compiled = grants.map((grant) => grantOf(grant, commands));
  return compiled.some(allowsEverything) ? undefined : compiled;
}

function grantOf({ keys, channels, databases, commands }: UserGrant, rights: CommandRights): Grant {
  return {
    commands: rights.allowedBy(commands),
    keys: allowsAllKeys(keys)
      ? 'all'
      : keys.map((rule) => {
          const { pattern, mayRead, mayWrite } = parseKeyRule(rule) as KeyRule;
          return { pattern: Buffer.from(pattern, 'latin1'), mayRead, mayWrite };
        }),
    channels:
      channels[0] === '&*' ? 'all' : channels.map((rule) => Buffer.from(rule.slice(1), 'latin1')),
    databases: databases === undefined ? 'all' : new Set(databases),
  };
}

function allowsEverything({ commands, keys, channels, databases }: Grant): boolean {
  return commands === 'all' && keys === 'all' && channels === 'all' && databases === 'all';
}
