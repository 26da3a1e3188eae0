// The same entries give the same state, however a replica came to apply them.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { findCommand } from '../../sqlite-sm/apply/commands.js';
import { recordLimits } from '../../sqlite-sm/base/budget.js';
import {
  databaseCount,
  expireDueCommand,
  type MachineEntry,
  openSessionArgs,
  readKind,
  type SqliteStateMachine,
  slotCount,
} from '../../sqlite-sm/index.js';
import { writeMarker } from '../../sqlite-sm/storage/disk/marker.js';
import { Sqlite } from '../../sqlite-sm/storage/driver.js';
import { fillWithLarge } from './large-contents.js';
import {
  bootId,
  copyAsAfterKill,
  encodeBatch,
  encodeNumberedRecord,
  encodeTransactionRecord,
  MachineHarness,
  makeDirectory,
  openMachine,
  realFiles,
  removeDirectories,
  SeededRandom,
} from './machine-fixture.js';
import { randomCommand } from './random-commands.js';
import { randomExpiringHashCommand } from './types/hash-commands.js';
import { randomListCommand } from './types/list-commands.js';
import { randomExpiringSetCommand } from './types/set-commands.js';
import { randomSortedSetCommand } from './types/sorted-set-commands.js';
import { RandomStreamCommands } from './types/stream-commands.js';

/** Due now and then while an entry's stamps go on. */
const times = { seconds: ['100', '200', '300'], milliseconds: ['1', '50', '100000'] };

/** Their sessions are the first numbers that the state draws. */
const sessionCount = 3;

function openSessions(): Buffer {
  return encodeBatch(
    Array.from({ length: sessionCount }, (_, id) => {
      return openSessionArgs(Buffer.alloc(16, id), Buffer.alloc(16, 100 + id));
    }),
  );
}

/** What proxies send. Most numbers rise, and one session is unknown. */
class RandomSessions {
  readonly #random: SeededRandom;
  readonly #lastNumbers = new Array<number>(sessionCount + 2).fill(0);

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  record(): Buffer {
    const random = this.#random;
    const session = 1 + random.below(sessionCount + 1);
    const last = this.#lastNumbers[session] as number;
    const number = last + random.pick([0, 1, 1, 1, 1, 2, 9]);
    this.#lastNumbers[session] = number;
    const confirmed = Math.max(0, number - random.pick([0, 1, 3, 20, 20]));
    return encodeNumberedRecord({ session, number, confirmed }, this.#inner());
  }

  #inner(): Buffer {
    const random = this.#random;
    const kind = random.below(4);
    const words = kind === 0 ? ['RANDOMKEY'] : randomCommand(random, times);
    const command = encodeBatch([words], {
      db: random.below(3),
      ...(kind < 2 && { kind: readKind }),
    });
    return random.below(4) === 0 ? encodeTransactionRecord([command, command]) : command;
  }
}

function makeEntries(seed: number, count: number): MachineEntry[] {
  const random = new SeededRandom(seed);
  const sessions = new RandomSessions(random);
  let stamp = 1_700_000_000_000;
  let term = 1;
  return Array.from({ length: count }, (_, i) => {
    // Steps long enough that expiries of hundreds of seconds come due along the way.
    stamp += random.pick([0, 0, 1, 50, 40_000]);
    if (random.below(30) === 0) term++;
    const isNoop = i > 0 && random.below(20) === 0;
    const batches = Array.from({ length: 1 + random.below(5) }, () => {
      if (random.below(3) === 0) return sessions.record();
      const command =
        random.below(8) === 0 ? [expireDueCommand.name] : randomCommand(random, times);
      return encodeBatch([command], { db: random.below(3) });
    });
    if (i === 0) batches.unshift(openSessions());
    return {
      index: i + 1,
      term,
      stamp,
      kind: isNoop ? 'noop' : 'command',
      payload: isNoop ? Buffer.alloc(0) : Buffer.concat(batches),
    };
  });
}

function applyAll(machine: SqliteStateMachine, entries: readonly MachineEntry[]): void {
  for (const entry of entries) machine.apply(entry);
}

/** Counters in memory against counting. */
function assertCounters(machine: SqliteStateMachine, directory: string): void {
  machine.save();
  const file = new Sqlite(`${copyAsAfterKill(directory)}/live.db`);
  const flushed = file
    .prepare<[number], number>('SELECT space FROM databases WHERE db = ?')
    .pluck();
  const count = file
    .prepare<[number], [number, number]>(
      'SELECT count(*), count(expires_ms) FROM keys WHERE space = ?',
    )
    .raw();
  const bySlot = file
    .prepare<[number], [number, number]>(
      'SELECT slot, count(*) FROM keys WHERE space = ? GROUP BY slot',
    )
    .raw();
  for (let db = 0; db < databaseCount; db++) {
    const space = flushed.get(db) ?? db;
    assert.deepEqual([machine.keyCount(db), machine.expiresCount(db)], count.get(space));
    const slots = new Map(bySlot.all(space));
    for (let slot = 0; slot < slotCount; slot++) {
      assert.equal(machine.keysInSlot(db, slot), slots.get(slot) ?? 0);
    }
  }
  file.close();
}

describe('Two replicas that apply the same entries [slow]', () => {
  afterEach(removeDirectories);

  for (const seed of [11, 12, 13]) {
    it(`end in the same state, with and without a sink (seed ${seed})`, () => {
      const entries = makeEntries(seed, 400);
      const silent = openMachine(makeDirectory());
      const answering = openMachine(makeDirectory(), { random: () => 0.5 });
      for (const entry of entries) {
        silent.apply(entry);
        answering.apply(entry, { reply: () => {} });
        if (entry.index % 50 === 0) assert.equal(silent.digest(), answering.digest());
      }
      assert.equal(silent.digest(), answering.digest());
      silent.close();
      answering.close();
    });

    it(`keep nothing of an entry that is committed (seed ${seed})`, () => {
      const steady = openMachine(makeDirectory());
      const forgetful = openMachine(makeDirectory());
      for (const entry of makeEntries(seed, 400)) {
        steady.apply(entry);
        const payload = Buffer.from(entry.payload);
        forgetful.apply({ ...entry, payload });
        forgetful.save();
        payload.fill(0);
      }
      assert.equal(steady.digest(), forgetful.digest());
      steady.close();
      forgetful.close();
    });

    it(`end in the same state wherever their commits fall (seed ${seed})`, () => {
      const entries = makeEntries(seed, 400);
      const random = new SeededRandom(seed + 100);
      const directory = makeDirectory();
      const lazy = openMachine(makeDirectory());
      const eager = openMachine(directory, { cacheBytes: 16 * 1024 * 1024 });
      applyAll(lazy, entries);
      for (const entry of entries) {
        eager.apply(entry);
        if (random.below(3) === 0) eager.save();
        if (random.below(5) === 0) eager.reclaim(1 + random.below(5));
      }
      assert.equal(lazy.digest(), eager.digest());
      assertCounters(eager, directory);
      lazy.close();
      eager.close();
    });

    it(`end in the same state through restarts and kills (seed ${seed})`, () => {
      const entries = makeEntries(seed, 400);
      const random = new SeededRandom(seed + 200);
      const steady = openMachine(makeDirectory());
      applyAll(steady, entries);

      let directory = makeDirectory();
      let machine = openMachine(directory);
      let kills = 0;
      while (machine.appliedIndex < entries.length) {
        machine.apply(entries[machine.appliedIndex] as MachineEntry);
        if (random.below(6) === 0) machine.save();
        const fate = random.below(25);
        if (fate === 0) {
          machine.close();
          machine = openMachine(directory);
          assert.equal(machine.startedFrom, 'live');
        } else if (fate === 1) {
          const { savedIndex } = machine;
          const copy = copyAsAfterKill(directory);
          machine.close();
          writeMarker(realFiles, `${copy}/live.db`, bootId);
          directory = copy;
          machine = openMachine(directory);
          assert.equal(machine.startedFrom, 'live');
          assert.equal(machine.appliedIndex, savedIndex);
          kills++;
        }
      }
      assert(kills > 3);
      assert.equal(machine.digest(), steady.digest());
      assertCounters(machine, directory);
      machine.close();
      steady.close();
    });
  }
});

describe('Two replicas whose commands are ended by their budget [slow]', () => {
  const limits = { ...recordLimits };

  afterEach(() => {
    Object.assign(recordLimits, limits);
    removeDirectories();
  });

  for (const seed of [21, 22]) {
    it(`end them at the same point, silent and restarted or not (seed ${seed})`, () => {
      const random = new SeededRandom(seed);
      const streams = new RandomStreamCommands();
      const steady = new MachineHarness();
      const restarted = new MachineHarness();
      for (const each of [steady, restarted]) each.raiseVersion();
      const id = Buffer.alloc(16, 1);
      const session = steady.run(...openSessionArgs(id, id)) as number;
      restarted.machine.apply(steady.lastEntry());
      const runBatch = (...batch: string[][]): void => {
        steady.runBatch(batch);
        restarted.machine.apply(steady.lastEntry());
      };
      fillWithLarge(runBatch);
      // A start packs what has become small.
      const numbers = Array.from({ length: 700 }, (_, at) => 300 + at);
      runBatch(
        ['HDEL', 'hash', ...numbers.map((each) => `f${each}`)],
        ['SREM', 'set', ...numbers.map((each) => `m${each}`)],
        ['ZREM', 'zset', ...numbers.map((each) => `m${each}`)],
        ['XTRIM', 'stream', 'MAXLEN', '300'],
      );
      Object.assign(recordLimits, { steps: 4000, bytes: 20_000 });
      const next = (): Buffer => {
        const command = random.pick([
          () => randomExpiringHashCommand(random, 'hash'),
          () => randomListCommand(random, 'list', ['list', 'a']),
          () => randomExpiringSetCommand(random, ['set', 'b']),
          () => randomSortedSetCommand(random, ['zset', 'c']),
          () => streams.next(random, 'stream'),
        ])();
        const isRead = findCommand(Buffer.from(command[0] as string))?.isWrite === false;
        return encodeBatch([command], isRead ? { kind: readKind } : {});
      };
      let ended = 0;
      for (let number = 1; number <= 400; number++) {
        const commands = Array.from({ length: 1 + random.below(6) }, next);
        const record = random.below(3) === 0 ? next() : encodeTransactionRecord(commands);
        const confirmed = Math.max(0, number - 20);
        const isNumbered = random.below(2) === 0;
        const replies = steady.runPayload(
          isNumbered ? encodeNumberedRecord({ session, number, confirmed }, record) : record,
        );
        if (replies.flat().some((reply) => /^-ERR This takes more/.test(String(reply)))) ended++;
        restarted.machine.apply(steady.lastEntry());
        if (number % 20 > 0) continue;
        assert.equal(restarted.machine.digest(), steady.machine.digest());
        restarted.reopen();
      }
      assert(ended > 10, `Only ${ended} were ended`);
      for (const { machine } of [steady, restarted]) machine.close();
    });
  }
});

describe('The digest [slow]', () => {
  afterEach(removeDirectories);

  it('differs when anything does', () => {
    const base = [
      ['SET', 'a', '1'],
      ['SET', 'b', '2', 'PXAT', '9223372036854775806'],
    ];
    const variants: { db?: number; stamp?: number; commands: string[][] }[] = [
      { commands: base },
      { commands: base, db: 1 },
      { commands: base, stamp: 2 },
      { commands: [['SET', 'a', '2'], base[1] as string[]] },
      { commands: [['SET', 'c', '1'], base[1] as string[]] },
      { commands: [...base, ['SET', 'a', '1']] },
      { commands: [...base, ['PERSIST', 'b']] },
      { commands: [base[0] as string[], ['SET', 'b', '2', 'PXAT', '9223372036854775807']] },
      { commands: [['SET', 'a1', ''], base[1] as string[]] },
      { commands: [base[1] as string[], base[0] as string[]] },
    ];
    const digests = variants.map(({ commands, db = 0, stamp = 1 }) => {
      const machine = openMachine(makeDirectory());
      const payload = encodeBatch(commands, { db });
      machine.apply({ index: 1, term: 1, stamp, kind: 'command', payload });
      const digest = machine.digest();
      machine.close();
      return digest;
    });
    assert.equal(new Set(digests).size, variants.length);
  });
});
