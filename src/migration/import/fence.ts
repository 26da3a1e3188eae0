// Makes Redis servers refuse all writes, by requiring more replicas than they can have.
//
// CLIENT PAUSE would only delay the writes, and Sentinel or a cluster would undo REPLICAOF.

import { DirectoryError } from '../../disk/index.js';
import type { Endpoint } from './endpoint.js';
import { type Info, Replicas, type SkipArguments } from './replicas.js';
import type { Source } from './source.js';

const replicaCount = '1000000';
/** A lag of 0 would turn the check off. */
const lagSeconds = '10';

export const liftCommand = 'CONFIG SET min-replicas-to-write 0';

/** What a fence changes at a server. Holt stores its JSON, so the names of its fields stay. */
export interface WriteSettings {
  readonly minReplicas: string;
  readonly maxLag: string;
  /** Only for Redis 6, whose scripts ignore the other settings: each user's rules for commands. */
  readonly commandRules?: readonly (readonly [user: string, rules: string])[];
}

/** The fence of one server. */
export class Fence {
  readonly server: Endpoint;
  readonly runId: string;
  /** The server was started with a configuration file. */
  readonly hasFile: boolean;
  /** An earlier cut-over has left it. */
  readonly wasRaised: boolean;
  /** What `lift` restores. */
  readonly original: WriteSettings;

  /**
   * Changes nothing, and throws if the server does not allow the change. `saved` are the settings
   * from before an earlier cut-over, which count only if its fence is still there.
   */
  static async at(server: Endpoint, saved?: WriteSettings): Promise<Fence> {
    const info = await server.info('server');
    const version = info.get('redis_version') ?? '';
    const present: WriteSettings = {
      minReplicas: await settingOf(server, 'min-replicas-to-write'),
      maxLag: await settingOf(server, 'min-replicas-max-lag'),
      ...(Number.parseInt(version, 10) < 7 && { commandRules: await commandRulesOf(server) }),
    };
    await server.callAll(commandsFor(present));
    return new Fence(server, info, present, saved);
  }

  private constructor(
    server: Endpoint,
    info: Info,
    present: WriteSettings,
    saved: WriteSettings | undefined,
  ) {
    this.server = server;
    this.runId = info.get('run_id') ?? '';
    this.hasFile = Boolean(info.get('config_file'));
    this.wasRaised = present.minReplicas === replicaCount;
    this.original = this.wasRaised ? (saved ?? { ...present, minReplicas: '0' }) : present;
  }

  async raise(): Promise<void> {
    const users = (this.original.commandRules ?? []).map(([user]) => user);
    await this.server.callAll([
      ...commandsFor({ minReplicas: replicaCount, maxLag: lagSeconds }),
      ...users.map((user) => ['ACL', 'SETUSER', user, '-eval', '-evalsha']),
    ]);
  }

  async lift(): Promise<void> {
    await this.server.callAll(commandsFor(this.original));
  }

  async persist(): Promise<void> {
    const { server, original } = this;
    await server.call('CONFIG', 'REWRITE');
    if (original.commandRules === undefined || (await settingOf(server, 'aclfile')) === '') return;
    await server.call('ACL', 'SAVE');
  }
}

/** The fences that a cut-over raises. Changes nothing, and throws if a master does not allow it. */
export async function fencesOf(source: Source, args: SkipArguments) {
  const fences: Fence[] = [];
  for (const shard of source.shards) fences.push(await Fence.at(shard));
  const replicas = new Replicas(source, args, async (replica) => {
    fences.push(await Fence.at(replica));
  });
  for (const shard of source.shards) await replicas.discover(shard);
  return { fences, replicas };
}

/** Returns the names of the servers at which it has failed. */
export async function attemptAll(fences: readonly Fence[], step: 'lift' | 'persist') {
  const results = await Promise.allSettled(fences.map((fence) => fence[step]()));
  return fences.filter((_, at) => results[at]!.status === 'rejected').map((it) => it.server.name);
}

function commandsFor({ minReplicas, maxLag, commandRules = [] }: WriteSettings): string[][] {
  return [
    ['CONFIG', 'SET', 'min-replicas-max-lag', maxLag],
    ['CONFIG', 'SET', 'min-replicas-to-write', minReplicas],
    ...commandRules.map(([user, rules]) => ['ACL', 'SETUSER', user, ...rules.split(' ')]),
  ];
}

async function commandRulesOf(server: Endpoint): Promise<[string, string][]> {
  const users = ((await server.call('ACL', 'USERS')) as Buffer[]).map(String);
  const replies = await server.callAll(users.map((user) => ['ACL', 'GETUSER', user]));
  return users.map((user, at) => {
    const fields = (replies[at] as unknown[]).map(String);
    return [user, fields[fields.indexOf('commands') + 1]!];
  });
}

/** Undefined: the server has no such setting. */
export async function settingIfKnown(server: Endpoint, name: string): Promise<string | undefined> {
  return ((await server.call('CONFIG', 'GET', name)) as Buffer[])[1]?.toString();
}

export async function settingOf(server: Endpoint, name: string): Promise<string> {
  const value = await settingIfKnown(server, name);
  if (value === undefined) throw new DirectoryError(`${server.name} has no setting ${name}`);
  return value;
}
