// A Redis client over the console's HTTP requests. It never sends a command twice.

import { ReplyParser, type Value } from '../../../../resp/text/index.js';
import { type Bytes, fromArray, shown, toArray } from './bytes.js';
import { post } from './session.js';

export type Command = readonly (Bytes | number)[];
export type Reply = Bytes | number | null | Error | Reply[];

/** A little more than the largest value. */
const replyMebibytesMax = 80;
const pauseMs = 20;

export class Connection {
  readonly #database: number;
  readonly #abort = new AbortController();
  readonly #received: Value[] = [];
  readonly #parser = new ReplyParser((value) => this.#received.push(value));
  #id: string | undefined;
  #sequence = 0;
  #replyBytes = 0;

  constructor(database: number) {
    this.#database = database;
    addEventListener('pagehide', () => this.close(), { signal: this.#abort.signal });
  }

  get isClosed(): boolean {
    return this.#abort.signal.aborted;
  }

  /** Rejects for an error reply. */
  async call<Result extends Reply>(...command: Command): Promise<Result> {
    return checked((await this.pipeline([command]))[0]!) as Result;
  }

  async pipeline(commands: readonly Command[]): Promise<Reply[]> {
    return commands.length === 0 ? [] : (await this.send(commands)).map(replyOf);
  }

  /** Without commands, it waits for messages. One call at a time; a failure closes it. */
  async send(commands: readonly Command[]): Promise<Value[]> {
    try {
      if (this.#id === undefined) await this.#open();
      this.#replyBytes = 0;
      await this.#exchange(commands.map(encode).join(''));
      for (let polls = 0; this.#received.length < Math.max(1, commands.length); polls++) {
        // Replies and messages that come one by one must not cost a request each.
        if (polls > 2 || commands.length === 0) await new Promise((go) => setTimeout(go, pauseMs));
        await this.#exchange('');
      }
      return this.#received.splice(0);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    this.#abort.abort();
    // If this fails, the server closes the connection when it has been idle for a while.
    if (this.#id) post(`close/${this.#id}`, { keepalive: true }).catch(() => undefined);
    this.#id = '';
  }

  async #open(): Promise<void> {
    this.#id = (await (await post('open')).text()).trim();
    // Not pipelined: after a refusal, the other commands would run in database 0.
    if (this.#database !== 0) await this.call('SELECT', this.#database);
  }

  async #exchange(input: Bytes): Promise<void> {
    if (this.isClosed) throw new Error('The connection has been closed.');
    const init = { body: toArray(input), signal: this.#abort.signal };
    const response = await post(`exchange/${this.#id}/${this.#sequence++}`, init);
    const output = new Uint8Array(await response.arrayBuffer());
    this.#replyBytes += output.length;
    if (this.#replyBytes > replyMebibytesMax * 2 ** 20) {
      throw new Error(`The reply has more than ${replyMebibytesMax} MiB: use \`holt cli\`.`);
    }
    this.#parser.feed(output);
  }
}

function encode(command: Command): Bytes {
  const words = command.map((word) => `$${String(word).length}\r\n${word}\r\n`);
  return `*${words.length}\r\n${words.join('')}`;
}

function replyOf(value: Value): Reply {
  if ('items' in value) return value.items.map(replyOf);
  if ('text' in value) return Number(value.text);
  if (value.type === 'null') return null;
  const bytes = fromArray(value.bytes);
  return value.type === 'error' ? new Error(shown(bytes, 1000)) : bytes;
}

export function checked(reply: Reply): Reply {
  if (reply instanceof Error) throw reply;
  return reply;
}

export function chunks<Item>(items: readonly Item[], size: number): Item[][] {
  const length = Math.ceil(items.length / size);
  return Array.from({ length }, (_, at) => items.slice(at * size, (at + 1) * size));
}

/** For a reply in which names and values alternate. */
export function fieldsOf(reply: Reply | undefined): Record<string, Reply> {
  return Object.fromEntries(chunks(Array.isArray(reply) ? reply : [], 2));
}
