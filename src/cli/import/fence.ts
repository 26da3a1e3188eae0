// Makes Redis servers refuse all writes, by requiring more replicas than they can have.
//
// CLIENT PAUSE would only delay the writes, and Sentinel or a cluster would undo REPLICAOF.

import { type Endpoint, isError } from './endpoint.js';

const replicaCount = '1000000';
/** A lag of 0 turns the check off. */
const settings = { 'min-replicas-max-lag': '10', 'min-replicas-to-write': replicaCount };

export const liftCommand = 'CONFIG SET min-replicas-to-write 0';

type Steps = Record<'raise' | 'lift' | 'persist', string[][]>;

export class Fence {
  /** An earlier cut-over has left it, so the original settings are unknown. */
  wasRaised = false;
  readonly #steps = new Map<Endpoint, Steps>();

  /** Changes nothing, and throws if the server does not allow the change. */
  async add(server: Endpoint): Promise<void> {
    const steps: Steps = { raise: [], lift: [], persist: [['CONFIG', 'REWRITE']] };
    for (const [name, value] of Object.entries(settings)) {
      const before = await settingOf(server, name);
      this.wasRaised ||= before === replicaCount;
      steps.raise.push(['CONFIG', 'SET', name, value]);
      steps.lift.push(['CONFIG', 'SET', name, before]);
    }
    const version = (await server.info('server')).get('redis_version') ?? '';
    if (Number.parseInt(version, 10) < 7) await forbidScripts(server, steps);
    await server.callAll(steps.lift);
    this.#steps.set(server, steps);
  }

  async raise(): Promise<void> {
    await Promise.all([...this.#steps].map(([server, { raise }]) => server.callAll(raise)));
  }

  /** Returns the servers at which it has failed. */
  async attempt(step: 'lift' | 'persist'): Promise<string[]> {
    const failures = [...this.#steps].map(async ([server, steps]) => {
      const results = await server.attempt(steps[step]).catch(() => undefined);
      return results === undefined || results.some(isError) ? [server.name] : [];
    });
    return (await Promise.all(failures)).flat();
  }
}

/** Redis 6 lets scripts write without enough replicas. */
async function forbidScripts(server: Endpoint, steps: Steps): Promise<void> {
  for (const user of ((await server.call('ACL', 'USERS')) as Buffer[]).map(String)) {
    const fields = ((await server.call('ACL', 'GETUSER', user)) as unknown[]).map(String);
    const rules = fields[fields.indexOf('commands') + 1]!.split(' ');
    steps.raise.push(['ACL', 'SETUSER', user, '-eval', '-evalsha']);
    steps.lift.push(['ACL', 'SETUSER', user, ...rules]);
  }
  if ((await settingOf(server, 'aclfile')) !== '') steps.persist.push(['ACL', 'SAVE']);
}

async function settingOf(server: Endpoint, name: string): Promise<string> {
  return String(((await server.call('CONFIG', 'GET', name)) as Buffer[])[1]);
}
