import assert from 'node:assert/strict';
import { randomInteger, seededRandom } from '../faults/seeded-random.js';
import { findUnserializable } from './ledgers.js';
import type { Operation } from './operation.js';
import { transactionOf } from './transaction.js';

let clients = 0;

/** `text` has commands with commas between them. No `returnedAt`: it was not answered. */
function did(
  text: string,
  invokedAt: number,
  returnedAt?: number,
  reply?: unknown,
  client = ++clients,
): Operation {
  const commands = text.split(', ').map((each) => each.split(' '));
  const command = commands.length > 1 ? transactionOf(commands) : commands[0]!;
  return { client, invokedAt, returnedAt, command, reply };
}

function assertFound(history: readonly Operation[], pattern: RegExp): void {
  assert.match(findUnserializable(history).join('\n'), pattern);
}

function assertSound(history: readonly Operation[]): void {
  assert.deepEqual(findUnserializable(history), []);
}

describe('The checker of strict serializability', () => {
  const both = 'APPEND a 1;, APPEND b 1;';

  it('takes a read beside a transaction that shows all of it, or nothing', () => {
    const write = did(both, 1, 10, [2, 2]);
    assertSound([write, did('MGET a b', 2, 4, [null, null]), did('MGET a b', 3, 5, ['1;', '1;'])]);
  });

  it('finds a read that shows half of a transaction', () => {
    const history = [did(both, 1, 10, [2, 2]), did('MGET a b', 2, 3, ['1;', null])];
    assertFound(history, /read b without what this appended/);
  });

  it('finds two single reads, one after the other, that show half of it', () => {
    const [write, first] = [did(both, 1, 10, [2, 2]), did('GET a', 2, 4, '1;')];
    assertFound([write, first, did('GET b', 5, 6, null)], /returned before this was called/);
    assertSound([write, first, did('GET b', 3, 6, null)]);
  });

  it('finds a stale read', () => {
    const writes = [did('APPEND a 1;', 1, 2, 2), did('APPEND a 2;', 3, 4, 4)];
    assertFound([...writes, did('GET a', 5, 6, '1;')], /read a without/);
    assertFound([...writes, did('GET a', 5, 6, '1;'), did('GET a', 7, 8, '1;2;')], /read a with/);
  });

  it('finds a read of what is sent only later', () => {
    assertFound([did('GET a', 1, 2, '1;'), did('APPEND a 1;', 3, 4, 2)], /wrote the a of this/);
  });

  it('takes all or nothing of what was not answered, at any later time', () => {
    const [write, before] = [did(both, 1), did('MGET a b', 2, 3, [null, null])];
    assertSound([write, before]);
    assertSound([write, before, did('MGET a b', 4, 5, ['1;', '1;'])]);
    assertFound([write, did('GET a', 4, 5, '1;'), did('GET b', 6, 7, null)], /read b without/);
  });

  it('finds what was refused and took effect', () => {
    assertFound([did('GET a', 1, 2, '1;')], /refused or never sent/);
  });

  it('finds what took effect twice', () => {
    assertFound([did(both, 1, 2, [2, 2]), did('GET a', 3, 4, '1;1;')], /two orders around 1;/);
  });

  it('finds a write that took the place of another', () => {
    const history = [1, 2].map((id) => did(`APPEND a ${id};, GET a`, id, 9, [2, `${id};`]));
    assertFound(history, /two orders around 2;/);
  });

  it('finds transactions that have another order in each key', () => {
    const writes = [did(both, 1, 9, [2, 4]), did('APPEND a 2;, APPEND b 2;', 2, 8, [4, 2])];
    const reads = [did('GET a', 10, 11, '1;2;'), did('GET b', 10, 11, '2;1;')];
    assertFound([...writes, ...reads], /appended to a right before this/);
  });

  it('finds two transactions of which neither saw the other', () => {
    const one = did('GET a, APPEND b 1;', 1, 9, [null, 2]);
    assertFound([one, did('GET b, APPEND a 2;', 2, 8, [null, 2])], /read [ab] without/);
    assertSound([one, did('GET b, APPEND a 2;', 2, 8, ['1;', 2])]);
  });

  it('finds readers that saw two writes in different orders', () => {
    const writes = [did('APPEND a 1;', 1, 9, 2), did('APPEND b 2;', 1, 9, 2)];
    const reads = [did('MGET a b', 2, 8, ['1;', null]), did('MGET a b', 2, 8, [null, '2;'])];
    assertFound([...writes, ...reads], /No order explains/);
  });

  it('finds a command that overtook an earlier one of its connection', () => {
    const historyOf = (client: number) => [
      did(both, 1, 3, [4, 2], 1000),
      did('APPEND a 2;', 2, 4, 2, client),
      did('GET a', 5, 6, '2;1;'),
    ];
    assertFound(historyOf(1000), /was sent before this, for a/);
    assertSound(historyOf(1001));
  });

  it('lets a ledger begin again that was deleted, but not with an id that it had', () => {
    const first = did('APPEND a 1;, APPEND a 2;, GET a', 1, 2, [2, 4, '1;2;']);
    const [deleted, again] = [did('DEL a', 3, 4, 1), did('APPEND a 3;, GET a', 5, 6, [2, '3;'])];
    assertSound([first, deleted, again]);
    assertFound([first, again], /two orders/);
    assertFound([first, deleted, did('GET a', 5, 6, '2;')], /two orders/);
  });

  it('takes what one copy answers to many clients at once', () => {
    const random = seededRandom(1);
    const values = new Map<string, string>();
    const key = (): string => 'abcd'[randomInteger(random, 0, 3)]!;
    const history = Array.from({ length: 1000 }, (_, moment) => {
      const [read, written, id] = [key(), key(), `${moment};`];
      const found = values.get(read) ?? null;
      values.set(written, (values.get(written) ?? '') + id);
      const [text, invokedAt] = [`GET ${read}, APPEND ${written} ${id}`, moment - 20 * random()];
      if (random() < 0.1) return did(text, invokedAt);
      return did(text, invokedAt, moment + 20 * random(), [found, values.get(written)!.length]);
    });
    assertSound(history);
    const stale = did(
      'GET a',
      2000,
      2001,
      values
        .get('a')!
        .slice(0, -40)
        .replace(/[^;]*$/, ''),
    );
    assertFound([...history, stale], /read a without/);
  });
});
