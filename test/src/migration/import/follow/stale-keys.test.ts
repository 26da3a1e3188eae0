// A source whose SORT stores what nobody can predict, and a copy that follows it with delays and
// restarts. Both are scratch keyspaces.

import assert from 'node:assert/strict';
import { isErrorReply, withoutBulks } from '../../../../../resp/index.js';
import { type NamedKey, scratchReplica } from '../../../../../sqlite-sm/index.js';
import { Exclusion } from '../../../../../src/migration/import/exclusion.js';
import {
  callOf,
  idOf,
  keyOfId,
  putCall,
} from '../../../../../src/migration/import/follow/calls.js';
import {
  completeOffset,
  NeedsCopyError,
} from '../../../../../src/migration/import/follow/position.js';
import { SeededRandom, show } from '../../../../sqlite-sm/machine-fixture.js';
import { MemorySpool, readerOf, start } from './fixture.js';

const names = ['a', 'b', 'c', 'd', 'x'];
const exclusion = new Exclusion(['x']);
const included = [0, 1].flatMap((db) => names.slice(0, -1).map((name) => `${db} ${name}`));
const templates = [
  ...Array<string>(4).fill('RPUSH $k $n'),
  ...Array<string>(3).fill('SORT $k STORE $k'),
  'LPOP $k',
  'LSET $k 0 $n',
  'LMOVE $k $k LEFT RIGHT',
  'RENAME $k $k',
  'COPY $k $k DB $d REPLACE',
  'MOVE $k $d',
  'DEL $k $k',
  'PEXPIREAT $k 9000000$n',
  'SELECT $d',
];
const rare = ['SWAPDB 0 1', 'SWAPDB 0 1', 'FLUSHDB', 'FLUSHALL'];

class Server {
  readonly #run = scratchReplica(Math.random, 1);

  run(db: number, words: readonly (string | Buffer)[]) {
    return this.#run(db, callOf(db, words).args);
  }

  get contents(): Map<string, unknown> {
    const entries = included.map((id) => {
      const { db, name } = keyOfId(id);
      const reads = [
        ['lrange', name, '0', '-1'],
        ['pexpiretime', name],
      ];
      return [id, reads.map((words) => show(withoutBulks(this.run(db, words))))] as const;
    });
    return new Map(entries);
  }
}

class Source extends Server {
  readonly spool = new MemorySpool();
  /** By offset. */
  readonly history = new Map([[0, this.contents]]);
  #db = 0;

  write(random: SeededRandom): void {
    const count = random.pick([1, 1, 3]);
    if (count > 1) this.spool.send('MULTI');
    for (let left = count; left > 0; left--) this.#writeOne(random);
    if (count > 1) this.spool.send('EXEC');
    this.history.set(this.spool.end, this.contents);
  }

  #writeOne(random: SeededRandom): void {
    const words = random
      .pick(random.below(25) === 0 ? rare : templates)
      .replaceAll('$k', () => random.pick(names))
      .replaceAll('$d', () => String(random.below(2)))
      .replaceAll('$n', () => String(random.below(1000)))
      .split(' ');
    if (words[0] === 'SELECT') this.#db = Number(words[1]);
    else if (isErrorReply(this.run(this.#db, words))) return;
    if (words[0] === 'SORT') this.run(this.#db, ['rpush', words[3]!, `${random.below(1000)}`]);
    this.spool.send(words);
  }

  /** Other clients may write between the commands of the pipeline. */
  read(keys: readonly NamedKey[], random: SeededRandom) {
    const first = this.spool.end;
    const values = keys.map((key) => {
      if (random.below(4) === 0) this.write(random);
      const [payload, time] = ['dump', 'pexpiretime'].map((it) => this.run(key.db, [it, key.name]));
      const call = putCall(key, payload ? Buffer.from(payload as Buffer) : null, String(time));
      return [key, [[call]]] as [NamedKey, (typeof call)[][]];
    });
    return { replicationId: start.replicationId, first, last: this.spool.end, values };
  }
}

function follow(seed: number): void {
  const random = new SeededRandom(seed);
  const [source, copy] = [new Source(), new Server()];
  const { spool } = source;
  spool.chunkBytes = () => 1 + random.below(400);
  let position = start;
  let reader = readerOf(spool, { exclusion });
  for (let step = 0; step < 80 || completeOffset(position) < spool.end; step++) {
    assert(step < 1000, 'It does not catch up');
    for (let left = step < 80 ? random.below(4) : 0; left > 0; left--) source.write(random);
    const keys = reader.stale.oldest(1 + random.below(4));
    if (keys.length > 0 && random.below(2) === 0) reader.sourceValues ??= source.read(keys, random);
    const { transactions, positionAfter } = reader.read();
    const restarts = random.below(8) === 0;
    const count = restarts ? random.below(transactions.length + 1) : transactions.length;
    for (const [at, calls] of transactions.slice(0, count).entries()) {
      for (const { db, args } of calls) assert(!isErrorReply(copy.run(db, args)), args.join(' '));
      position = positionAfter(at);
      const [expected, actual] = [source.history.get(position.offset)!, copy.contents];
      for (const id of included.filter((each) => !position.stale?.keys?.includes(each))) {
        assert.deepEqual(actual.get(id), expected.get(id), `${id} at ${position.offset}`);
      }
    }
    if (restarts) reader = readerOf(spool, { exclusion }, position);
  }
  assert.deepEqual(copy.contents, source.contents);
  assert.deepEqual([copy.run(0, ['exists', 'x']), copy.run(1, ['exists', 'x'])], [0, 0]);
}

describe('Stale keys', () => {
  for (let seed = 1; seed <= 6; seed++) {
    it(`are the only ones that differ from the source, and end equal, seed ${seed}`, () => {
      follow(seed);
    });
  }

  it('do not get values from before a failover', () => {
    const spool = new MemorySpool().send('SORT a STORE b');
    const reader = readerOf(spool);
    reader.read();
    const key = keyOfId('0 b');
    const values = [
      [key, [[putCall(key, null, '-1')]]] as [NamedKey, ReturnType<typeof callOf>[][]],
    ];
    reader.sourceValues = { replicationId: 'earlier', first: spool.end, last: spool.end, values };
    assert.deepEqual(reader.read().transactions, []);
    assert.deepEqual(reader.stale.oldest(9).map(idOf), ['0 b']);
  });

  it('need a new copy after a restart if their names do not fit in the position', () => {
    const spool = new MemorySpool().send('SORT a STORE long-name');
    const position = readerOf(spool, { namesBytesMax: 10 }).read().positionAfter(0);
    assert.deepEqual(position.stale, { since: 0 });
    assert.throws(() => readerOf(spool, {}, position), NeedsCopyError);
  });
});
