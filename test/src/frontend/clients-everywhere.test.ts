// CLIENT at the proxies of two servers, which only share an exchange of messages.

import assert from 'node:assert/strict';
import { encodeReply, type Reply } from '../../../resp/index.js';
import { answerStranger } from '../../../src/frontend/commands/client.js';
import { findServerCommand } from '../../../src/frontend/commands/index.js';
import { Session } from '../../../src/frontend/connection/session.js';
import type { ClientView, ServerContext } from '../../../src/frontend/server-context.js';
import { Subscriptions } from '../../../src/frontend/subscriptions/subscriptions.js';
import type { ExchangePort, MessageExchange } from '../../../src/pubsub/message-exchange.js';

/** Brings questions to all other ports at once. */
class Exchange implements MessageExchange {
  readonly #ports: ExchangePort[] = [];
  asked = 0;

  join(port: ExchangePort): ReturnType<MessageExchange['join']> {
    this.#ports.push(port);
    return {
      publish: () => {},
      ask: (question, done) => {
        this.asked += 1;
        const answers: Reply[] = [];
        for (const each of this.#ports) {
          if (each !== port) each.answer(question, (answer) => answers.push(answer));
        }
        done(answers);
      },
      leave: () => {},
    };
  }
}

class TestedProxy {
  readonly sessions: readonly Session[];
  readonly killed: number[] = [];
  blocked: number | undefined;
  readonly #context: ServerContext;

  constructor(exchange: MessageExchange, ids: readonly number[]) {
    const port = { localAddress: '', nowMs: 0, isAuthenticated: true };
    this.sessions = ids.map((id) => new Session({ id, address: `client:${id}`, ...port }));
    const subscriptions = new Subscriptions(exchange, { atTurnEnd: setImmediate });
    const clients = this.sessions.map(
      (session) => ({ session, destroy: () => this.killed.push(session.id) }) as unknown,
    ) as ClientView[];
    const context: Partial<ServerContext> = {
      subscriptions,
      clients: () => clients,
      nowMs: () => 0,
      blocked: {
        count: 0,
        countKeys: () => 0,
        check: () => {},
        recallPops: () => () => true,
        unblock: (id) => id === this.blocked,
      },
    };
    this.#context = context as ServerContext;
    subscriptions.answerOther = (question) => answerStranger(this.#context, question);
  }

  run(line: string): string {
    const args = line.split(' ').map((word) => Buffer.from(word));
    const { runEverywhere } = findServerCommand(args[0]!)!;
    let reply: Reply = null;
    runEverywhere!(this.#context, this.sessions[0]!, args, (given) => {
      reply = given;
    });
    return encodeReply(reply, 2).toString().trim();
  }

  ids(line: string): string[] {
    return [...this.run(line).matchAll(/^id=(\d+) /gm)].map(([, id]) => id!);
  }
}

describe('CLIENT at proxies', () => {
  let exchange: Exchange;
  let one: TestedProxy;
  let two: TestedProxy;

  beforeEach(() => {
    exchange = new Exchange();
    one = new TestedProxy(exchange, [11, 12]);
    two = new TestedProxy(exchange, [21, 22]);
    // The port of a replica, whose clients are its own.
    new Subscriptions(exchange, { atTurnEnd: setImmediate });
  });

  it('lists the clients of all', () => {
    assert.deepEqual(one.ids('CLIENT LIST'), ['11', '12', '21', '22']);
    assert.deepEqual(two.ids('CLIENT LIST TYPE normal'), ['21', '22', '11', '12']);
    assert.deepEqual(one.ids('CLIENT LIST ID 12 21 31'), ['12', '21']);
    assert.deepEqual(one.ids('CLIENT LIST TYPE pubsub'), []);
    assert.equal(one.run('CLIENT LIST ID x'), '-ERR Invalid client ID');
  });

  it('kills a client by its id wherever it is, and by other signs only here', () => {
    assert.equal(one.run('CLIENT KILL ID 22'), ':1');
    assert.equal(one.run('CLIENT KILL TYPE normal ID 21'), ':1');
    assert.deepEqual(two.killed, [22, 21]);
    assert.equal(one.run('CLIENT KILL ID 31'), ':0');
    assert.equal(one.run('CLIENT KILL TYPE normal'), ':1');
    assert.equal(one.run('CLIENT KILL ADDR client:21'), ':0');
    assert.equal(one.run('CLIENT KILL client:21'), '-ERR No such client');
    assert.deepEqual([one.killed, two.killed], [[12], [22, 21]]);
  });

  it('unblocks a client wherever it is', () => {
    two.blocked = 21;
    assert.equal(one.run('CLIENT UNBLOCK 21'), ':1');
    assert.equal(one.run('CLIENT UNBLOCK 22 ERROR'), ':0');
    assert.equal(exchange.asked, 2);
    assert.equal(two.run('CLIENT UNBLOCK 21'), ':1');
    assert.equal(exchange.asked, 2, 'it is here');
  });

  it('does nothing else for others', () => {
    const answer = (line: string) =>
      answerStranger(
        {} as ServerContext,
        line.split(' ').map((word) => Buffer.from(word)),
      );
    for (const line of ['client', 'client pause 1000', 'shutdown now']) {
      assert.deepEqual(answer(line), []);
    }
  });
});
