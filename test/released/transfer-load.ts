// Cross-group transfers, plain writes and cross-group reads at every base port.
//
// Each write increments a hash field of its own, which shows how often it was applied. The number
// of keys stays constant, so a test can check it exactly under load.

import assert from 'node:assert/strict';
import type { ServerUnderTest } from '../interop/cluster-under-test.js';
import { eventually, pause } from '../interop/eventually.js';
import { ConnectionLost, RespConnection } from '../interop/resp-connection.js';

type Command = readonly (string | number)[];

/** A `refused` command has had no effect. An `unknown` one may still take effect. */
type Outcome = 'acknowledged' | 'refused' | 'unknown';

interface Write {
  readonly id: string;
  readonly outcome: Outcome;
  /** What it adds to the balance of each account. */
  readonly changes: Readonly<Record<string, number>>;
}

const allowedCounts = { acknowledged: [1], refused: [0], unknown: [0, 1] };
const initialBalance = 1000;
/** Leaves processor time for the servers' restarts and for other tests. */
const pauseMs = 50;

/** A hash in the slot of the account. */
function journalOf(account: string): string {
  return `{${account}}:journal`;
}

/** Unlike `InsistentClient`, it stays with one server, so its progress is that of this server. */
class BasePortClient {
  readonly server: ServerUnderTest;
  acknowledgedCount = 0;
  #connection: RespConnection | undefined;

  constructor(server: ServerUnderTest) {
    this.server = server;
  }

  /** Sends one command or transaction, once. Throws on errors that a failover does not explain. */
  async send(...commands: Command[]): Promise<{ outcome: Outcome; reply?: unknown }> {
    let replies: unknown[];
    try {
      if (this.#connection === undefined || this.#connection.isClosed) {
        this.#connection = await RespConnection.open(this.server.basePort);
      }
      replies = await this.#connection.pipeline(commands);
    } catch (error) {
      if (error instanceof ConnectionLost) return { outcome: 'unknown' };
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ECONNREFUSED' || code === 'ECONNRESET') return { outcome: 'refused' };
      throw error;
    }
    // A negative balance also starts with a minus sign.
    const error = replies
      .flat()
      .map(String)
      .find((reply) => /^-[A-Z]/.test(reply));
    if (error === undefined) {
      this.acknowledgedCount += 1;
      return { outcome: 'acknowledged', reply: replies.at(-1) };
    }
    if (error.startsWith('-UNCERTAIN')) return { outcome: 'unknown' };
    assert.match(error, /^-(CLUSTERDOWN|TRYAGAIN) /, `server ${this.server.number}: ${error}`);
    return { outcome: 'refused' };
  }

  close(): void {
    this.#connection?.close();
  }
}

/** Retries until there is a reply, so the commands must be idempotent. */
export async function callAt(server: ServerUnderTest, ...commands: Command[]): Promise<unknown> {
  const client = new BasePortClient(server);
  try {
    return await eventually(
      `server ${server.number} replies to ${commands[0]!.join(' ')}`,
      async () => (await client.send(...commands)).reply,
    );
  } finally {
    client.close();
  }
}

export class TransferLoad {
  readonly #servers: readonly ServerUnderTest[];
  readonly #accounts: readonly string[];
  readonly #clients = new Map<string, BasePortClient>();
  readonly #running: Promise<void>[] = [];
  readonly #writes: Write[] = [];
  #failure: unknown;
  #isStopping = false;

  /** Money moves from each account to the next, so neighbours should be in different groups. */
  constructor(servers: readonly ServerUnderTest[], accounts: readonly string[]) {
    this.#servers = servers;
    this.#accounts = accounts;
  }

  get keyCount(): number {
    return 2 * this.#accounts.length;
  }

  async start(): Promise<void> {
    for (const account of this.#accounts) {
      await callAt(this.#servers[0]!, ['SETNX', account, initialBalance]);
      await callAt(this.#servers[0]!, ['HSET', journalOf(account), 'created', 1]);
    }
    for (const server of this.#servers) {
      this.#running.push(
        this.#run(server, 'transfers', (client, step) => this.#transfer(client, step)),
        this.#run(server, 'plain writes', (client, step) => this.#write(client, step)),
        this.#run(server, 'reads', (client) => this.#readSum(client)),
      );
    }
  }

  /** Waits for three more acknowledgements at each client. Throws if a client failed. */
  async progress(): Promise<void> {
    const waits = [...this.#clients].map(([name, client]) => {
      const goal = client.acknowledgedCount + 3;
      return eventually(
        `${name} make progress`,
        () => this.#isStopping || client.acknowledgedCount >= goal,
      );
    });
    await Promise.all(waits);
    assert.ifError(this.#failure);
  }

  /** Stops the clients, and checks the journals and balances against the outcomes of the writes. */
  async finish(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#running);
    assert.ifError(this.#failure);
    const [balances, ...journals] = (await callAt(
      this.#servers[0]!,
      ['MULTI'],
      ['MGET', ...this.#accounts],
      ...this.#accounts.map((account) => ['HGETALL', journalOf(account)]),
      ['EXEC'],
    )) as string[][];
    const fields = journals.flat();
    const counts = new Map<string, number>();
    for (let at = 0; at < fields.length; at += 2) counts.set(fields[at]!, Number(fields[at + 1]));

    let expected = this.#accounts.map(() => initialBalance);
    for (const { id, outcome, changes } of this.#writes) {
      const count = counts.get(id) ?? 0;
      assert(
        allowedCounts[outcome].includes(count),
        `${id} (${outcome}) was applied ${count} times`,
      );
      expected = this.#accounts.map(
        (account, at) => expected[at]! + count * (changes[account] ?? 0),
      );
    }
    assert.deepEqual(balances!.map(Number), expected);
  }

  close(): void {
    this.#isStopping = true;
    for (const client of this.#clients.values()) client.close();
  }

  async #run(
    server: ServerUnderTest,
    name: string,
    operation: (client: BasePortClient, step: number) => Promise<void>,
  ): Promise<void> {
    const client = new BasePortClient(server);
    this.#clients.set(`${name} at server ${server.number}`, client);
    try {
      for (let step = 0; !this.#isStopping; step += 1) {
        await operation(client, step);
        await pause(pauseMs);
      }
    } catch (error) {
      this.#failure ??= error;
      this.#isStopping = true;
    } finally {
      client.close();
    }
  }

  #account(step: number): string {
    return this.#accounts[step % this.#accounts.length]!;
  }

  async #transfer(client: BasePortClient, step: number): Promise<void> {
    const id = `transfer ${step} at server ${client.server.number}`;
    const [from, to, amount] = [this.#account(step), this.#account(step + 1), step + 1];
    const { outcome } = await client.send(
      ['MULTI'],
      ['DECRBY', from, amount],
      ['INCRBY', to, amount],
      ['HINCRBY', journalOf(from), id, 1],
      ['EXEC'],
    );
    this.#writes.push({ id, outcome, changes: { [from]: -amount, [to]: amount } });
  }

  async #write(client: BasePortClient, step: number): Promise<void> {
    const id = `write ${step} at server ${client.server.number}`;
    const { outcome } = await client.send(['HINCRBY', journalOf(this.#account(step)), id, 1]);
    this.#writes.push({ id, outcome, changes: {} });
  }

  async #readSum(client: BasePortClient): Promise<void> {
    const { outcome, reply } = await client.send(['MGET', ...this.#accounts]);
    if (outcome !== 'acknowledged') return;
    assert.equal(
      (reply as string[]).reduce((sum, balance) => sum + Number(balance), 0),
      initialBalance * this.#accounts.length,
      `wrong sum of balances at server ${client.server.number}: ${reply}`,
    );
  }
}
