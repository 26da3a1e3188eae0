// A blocked pop whose log, reads, calls and timeout come in the order that the test chooses.

import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { errorReply, errors, nullArrayReply, type Reply } from '../../../../resp/index.js';
import { type Awaited, findCommand } from '../../../../sqlite-sm/index.js';
import { BlockedClients } from '../../../../src/frontend/blocked/blocked-clients.js';
import { startBlocking } from '../../../../src/frontend/blocked/blocked-pops.js';
import type { BlockedPopsOptions } from '../../../../src/frontend/blocked/key-queue.js';
import {
  Connection,
  type ConnectionOwner,
} from '../../../../src/frontend/connection/connection.js';
import { Session } from '../../../../src/frontend/connection/session.js';
import { PendingCommand } from '../../../../src/link/pending-command.js';
import { SimWorld } from '../../../faults/sim-world.js';
import { FakeSocket } from '../scripted-gate.js';

class Pop {
  readonly #world = new SimWorld(1);
  readonly #socket = new FakeSocket();
  readonly attempts: PendingCommand[] = [];
  readonly reads: PendingCommand[] = [];
  /** The leader says that the command has something to find. */
  call = (): void => {};

  constructor(line: string) {
    const timers = this.#world.timersFor(() => true);
    const options = {
      log: {
        appendRecord: (attempt: PendingCommand) => this.attempts.push(attempt),
        requestRead: (read: PendingCommand) => this.reads.push(read),
      },
      router: { routeOfSlot: (slot: number) => ({ kind: 'here', slot }) },
      keys: {
        join: (_wait: unknown, onCall: () => void) => {
          this.call = onCall;
          return { waitOn: () => {}, leave: () => {} };
        },
      },
      blocked: new BlockedClients(timers),
      isPaused: () => false,
      timers,
    } as unknown as BlockedPopsOptions;
    const session = new Session({
      id: 1,
      address: '',
      localAddress: '',
      nowMs: 0,
      isAuthenticated: true,
    });
    const owner = { onBytesOut: () => {} } as unknown as ConnectionOwner;
    const client = new Connection(this.#socket as unknown as Socket, session, owner);
    const args = line.split(' ').map((word) => Buffer.from(word));
    const command = findCommand(args[0]!)!;
    startBlocking(
      options,
      client,
      new PendingCommand(client),
      command,
      args,
      command.awaits!(args) as Awaited,
    );
    this.#world.run(1);
  }

  get heard(): string {
    return this.#socket.text.replaceAll('\r\n', ' ').trimEnd();
  }

  timeOut(): void {
    this.#world.run(2000);
  }
}

function answer(commands: PendingCommand[], reply: Reply): void {
  const pending = commands.shift()!;
  pending.connection.settle(pending, reply);
  pending.connection.flush();
}

describe('A blocked pop whose time is up', () => {
  it('waits for its command in the log, though a read has found no key', () => {
    const pop = new Pop('BLPOP k 1');
    pop.timeOut();
    pop.call();
    answer(pop.reads, 0);
    assert.equal(pop.heard, '');
    answer(pop.attempts, [Buffer.from('k'), Buffer.from('x')]);
    assert.equal(pop.heard, '*2 $1 k $1 x');
  });

  it('reports a key that had the wrong type from the start', () => {
    const pop = new Pop('BLPOP k 1');
    pop.timeOut();
    answer(pop.reads, 1);
    pop.call();
    answer(pop.attempts, errors.wrongType);
    assert.match(pop.heard, /^-WRONGTYPE /);
  });

  it('does not report a key that got another type while it waited', () => {
    const pop = new Pop('BLPOP k 1');
    pop.call();
    answer(pop.attempts, nullArrayReply);
    pop.timeOut();
    answer(pop.reads, 1);
    answer(pop.attempts, errors.wrongType);
    assert.equal(pop.heard, '*-1');
  });

  it('makes the first attempt of XREADGROUP without a call', () => {
    const pop = new Pop('XREADGROUP GROUP g c BLOCK 1 STREAMS s >');
    pop.timeOut();
    assert.equal(pop.reads.length, 0);
    answer(pop.attempts, errorReply('NOGROUP no such key'));
    assert.match(pop.heard, /^-NOGROUP /);
  });
});
