// A connection to a server of the source that outlasts the server's `timeout`.
//
// A shard is idle while the others are scanned, and may close the connection meanwhile. Pings would
// not prevent that, because decoding a large value can take longer than the timeout.

import {
  type Access,
  AdminClient,
  type AdminReplyError,
  type RawReply,
} from '../../cluster/index.js';
import type { Address } from '../../options/index.js';

type Commands = readonly (readonly (string | Buffer)[])[];

interface Session {
  readonly client: AdminClient;
  /** Changes when the server restarts. Undefined: it does not tell. */
  readonly runId: string | undefined;
}

export class SourceConnection {
  readonly #connect: () => Promise<AdminClient>;
  #session: Session;
  #reopening: Promise<void> | undefined;
  /** The last SELECT that succeeded. */
  #selection: Commands = [];
  #isClosed = false;

  static async open(address: Address, access: Access, answerMs: number): Promise<SourceConnection> {
    const connect = () => AdminClient.connect(address.host, address.port, access, answerMs);
    return new SourceConnection(connect, await sessionOf(await connect()));
  }

  private constructor(connect: () => Promise<AdminClient>, session: Session) {
    this.#connect = connect;
    this.#session = session;
  }

  /** As in `AdminClient`. The commands are sent again if the server has closed the connection. */
  async pipeline(commands: Commands): Promise<(RawReply | AdminReplyError)[]> {
    const session = this.#session;
    const results = await session.client.pipeline(commands).catch(async (error: Error) => {
      if (this.#isClosed || !isClosedByPeer(error)) throw error;
      if (this.#session === session) {
        this.#reopening ??= this.#reopen().finally(() => {
          this.#reopening = undefined;
        });
        await this.#reopening;
      }
      return this.#session.client.pipeline(commands);
    });
    const select = commands.findLast(
      ([name], at) => name === 'SELECT' && !(results[at] instanceof Error),
    );
    if (select !== undefined) this.#selection = [select];
    return results;
  }

  close(): void {
    this.#isClosed = true;
    this.#session.client.close();
  }

  async #reopen(): Promise<void> {
    const session = await sessionOf(await this.#connect());
    try {
      // A cursor of SCAN would skip keys there.
      if (session.runId !== this.#session.runId) throw new Error('it has restarted');
      const [selected] = await session.client.pipeline(this.#selection);
      if (selected instanceof Error) throw selected;
      if (this.#isClosed) throw new Error('the connection was closed');
    } catch (error) {
      session.client.close();
      throw error;
    }
    this.#session = session;
  }
}

async function sessionOf(client: AdminClient): Promise<Session> {
  const [info] = await client.pipeline([['INFO', 'server']]);
  return { client, runId: /^run_id:(\w+)/m.exec(String(info))?.[1] };
}

/** A server that does not answer in time is not asked again. */
function isClosedByPeer({ code, message }: NodeJS.ErrnoException): boolean {
  return code === 'ECONNRESET' || code === 'EPIPE' || /was closed|has been ended/.test(message);
}
