import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { lazyPackage } from '../../sqlite-sm/base/lazy-package.js';
import type { DataCommand } from '../../sqlite-sm/index.js';
import { FatalMachineError, takeSlotsArgs } from '../../sqlite-sm/index.js';
import { twoPhaseArgs } from '../../sqlite-sm/internal.js';
import type { Keyspace } from '../../sqlite-sm/keyspace/keyspace.js';
import { Sqlite } from '../../sqlite-sm/storage/driver.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  openMachine,
  removeDirectories,
} from './machine-fixture.js';

/** Writes two keys, then throws what its test has put here. */
let thrown: unknown;
/** How often the command throws before it does not any more. */
let throwsLeft = Number.POSITIVE_INFINITY;

function breakDown(keyspace: Keyspace, args: readonly Buffer[]): number {
  keyspace.strings.insert(args[1] as Buffer, args[1] as Buffer, 5_000_000);
  if (throwsLeft > 0) {
    throwsLeft--;
    throw thrown;
  }
  return 1;
}

const commands: readonly DataCommand[] = [
  {
    name: 'breakdown',
    arity: 2,
    flags: ['write'],
    categories: ['@write'],
    keySpecs: [],
    tips: [],
    group: 'generic',
    since: '1.0.0',
    summary: '',
    complexity: '',
    run: breakDown,
  },
  {
    name: 'brokenread',
    arity: 1,
    flags: ['readonly'],
    categories: ['@read'],
    keySpecs: [],
    tips: [],
    group: 'generic',
    since: '1.0.0',
    summary: '',
    complexity: '',
    run: () => {
      throw thrown;
    },
  },
];

function errorOf(work: () => unknown): unknown {
  try {
    work();
  } catch (error) {
    return error;
  }
  assert.fail('It has not thrown');
}

const internalError = "-ERR internal error in 'breakdown' command";

describe('A command that throws', () => {
  let failures: [unknown, string | undefined][] = [];
  let harness: MachineHarness;

  function open(): MachineHarness {
    return new MachineHarness({
      commands,
      onCommandFailure: (error, name) => failures.push([error, name]),
    });
  }

  beforeEach(() => {
    thrown = new TypeError('a mistake');
    throwsLeft = Number.POSITIVE_INFINITY;
    failures = [];
    harness = open();
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  it('counts no key for a SET that gets the number of a row that was undone', () => {
    harness.run('SET', 'old', '1');
    const replies = harness.runBatch([
      ['BREAKDOWN', 'new'],
      ['SET', 'old', '2'],
    ]);
    assert.deepEqual(replies, [internalError, '+OK']);
    assert.equal(harness.run('DBSIZE'), 1);
  });

  it('is undone alone, and the entry goes on', () => {
    const replies = harness.runBatch([
      ['SET', 'a', '1'],
      ['BREAKDOWN', 'x'],
      ['SET', 'b', '2', 'EX', '100'],
      ['INCR', 'a'],
    ]);
    assert.deepEqual(replies, ['+OK', internalError, '+OK', 2]);
    assert.deepEqual(harness.run('MGET', 'a', 'b', 'x'), ['2', '2', null]);
    assert.equal(harness.run('DBSIZE'), 2);
    assert.equal(harness.machine.expiresCount(0), 1);
    assert.deepEqual(failures, [[thrown, 'breakdown']]);
  });

  it('leaves the state of a replica that never saw it', () => {
    const other = open();
    const before = [['SET', 'a', '1'], ['SET', 'b', '1', 'PX', '5'], ['FLUSHALL'], ['INCR', 'n']];
    const after = [
      ['APPEND', 'n', '0'],
      ['SET', 'c', '1'],
      ['DEL', 'c'],
      ['SET', 'd', '1'],
    ];
    for (const command of before) harness.run(...command);
    harness.runBatch([...after, ['BREAKDOWN', 'x'], ...after, ['BREAKDOWN', 'y']]);
    for (const command of before) other.run(...command);
    other.runBatch([...after, ...after]);
    assert.equal(harness.machine.digest(), other.machine.digest());
    other.machine.close();
  });

  it('leaves the same state wherever the last commit was', () => {
    const digests = new Set<string>();
    for (let flushAfter = 0; flushAfter < 6; flushAfter++) {
      const one = open();
      for (let i = 0; i < 6; i++) {
        one.runBatch([
          ['INCR', 'n'],
          ['SET', `key:${i}`, 'v'],
          ['BREAKDOWN', `x:${i}`],
          ['INCR', 'n'],
        ]);
        one.run('INCR', 'n');
        if (i === flushAfter) one.machine.save();
      }
      assert.equal(one.run('GET', 'n'), '18');
      digests.add(one.machine.digest());
      one.machine.close();
    }
    assert.equal(digests.size, 1);
  });

  it('leaves alone what the entry did before and does after', () => {
    for (let i = 0; i < 5; i++) assert.equal(harness.run('INCR', 'n'), i + 1);
    const replies = harness.runBatch([
      ['INCR', 'n'],
      ['GET', 'n'],
      ['BREAKDOWN', 'x'],
      ['INCR', 'n'],
    ]);
    assert.deepEqual(replies, [6, '6', internalError, 7]);
    assert.equal(harness.machine.appliedIndex, 6);
  });

  it('answers the same on every replica, with or without a sink', () => {
    const other = open();
    const payload = encodeBatch([
      ['INCR', 'n'],
      ['BREAKDOWN', 'x'],
      ['INCR', 'n'],
    ]);
    harness.machine.apply(harness.entry(payload), { reply: () => {} });
    other.machine.apply(other.entry(payload));
    assert.equal(harness.machine.digest(), other.machine.digest());
    other.machine.close();
  });

  it('keeps what FLUSHALL and reclaim did around it', () => {
    harness.run('SET', 'old', '1');
    harness.machine.save();
    harness.run('FLUSHALL');
    harness.machine.reclaim(1);
    harness.runBatch([['SET', 'a', '1'], ['BREAKDOWN', 'x'], ['FLUSHALL'], ['SET', 'b', '1']]);
    assert.deepEqual(harness.run('SCAN', '0'), ['0', ['b']]);
    while (harness.machine.hasGarbage) harness.machine.reclaim(1);
    assert.equal(harness.run('DBSIZE'), 1);
  });

  it('may be an assertion, and may repeat', () => {
    thrown = new assert.AssertionError({ message: 'ours', actual: 1, expected: 2, operator: '==' });
    for (let i = 0; i < 3; i++) assert.equal(harness.run('BREAKDOWN', 'x'), internalError);
    assert.equal(failures.length, 3);
    harness.run('SET', 'a', '1');
    harness.reopen({ commands });
    assert.equal(harness.run('GET', 'a'), '1');
  });

  it('may throw once and never again: then it has happened', () => {
    throwsLeft = 1;
    assert.deepEqual(
      harness.runBatch([
        ['INCR', 'n'],
        ['BREAKDOWN', 'x'],
      ]),
      [1, 1],
    );
    assert.equal(harness.run('GET', 'x'), 'x');
    assert.deepEqual(failures, [[thrown, undefined]]);
  });

  it('as a read outside the log answers with an error and changes nothing', () => {
    harness.run('SET', 'a', '1');
    assert.equal(harness.read('BROKENREAD'), "-ERR internal error in 'brokenread' command");
    assert.deepEqual(failures, [[thrown, 'brokenread']]);
    assert.equal(harness.read('GET', 'a'), '1');
  });

  it('as a read outside the log says that this server lacks a file, and does not stop it', () => {
    thrown = errorOf(lazyPackage<{ absent: 1 }>('./missing.js', 'absent'));
    assert.match(String(harness.read('BROKENREAD')), /^-ERR this server lacks a file/);
    assert.equal(harness.run('INCR', 'n'), 1);
  });

  it('does not hide what the sink threw', () => {
    const payload = encodeBatch([
      ['SET', 'a', '1'],
      ['BREAKDOWN', 'x'],
    ]);
    const sink = {
      reply(): void {
        throw new Error('connection is gone');
      },
    };
    assert.throws(() => harness.machine.apply(harness.entry(payload), sink), /connection is gone/);
    assert.equal(harness.run('GET', 'a'), '1');
  });

  const sqliteError = (code: string): Error => new Sqlite.SqliteError('from SQLite', code);

  const fatal: [string, unknown][] = [
    ['a full disk', sqliteError('SQLITE_FULL')],
    ['an I/O error', sqliteError('SQLITE_IOERR_WRITE')],
    ['no memory', sqliteError('SQLITE_NOMEM')],
    ['a lock', sqliteError('SQLITE_BUSY_SNAPSHOT')],
    ['an unknown error of SQLite', sqliteError('SQLITE_SOMETHING_NEW')],
    ['a full stack', new RangeError('Maximum call stack size exceeded')],
    ['a failed allocation', new RangeError('Array buffer allocation failed')],
    ['a wrapped failure', new Error('no', { cause: sqliteError('SQLITE_NOMEM') })],
    ['no address space', new RangeError('WebAssembly.Instance(): Out of memory')],
    ['a missing global', new ReferenceError('WebAssembly is not defined')],
    ['no stack for a pattern', new SyntaxError('Invalid regular expression: /a/: Stack overflow')],
    ['a disabled digest', Object.assign(new Error('no'), { code: 'ERR_OSSL_EVP_UNSUPPORTED' })],
    ['a file that cannot be read', errorOf(() => fs.readFileSync(import.meta.dirname))],
    ['a missing module', errorOf(() => createRequire(import.meta.url)('./missing.js'))],
    ['a damaged package', errorOf(lazyPackage<{ absent: 1 }>('node:os', 'absent'))],
  ];
  for (const [title, error] of fatal) {
    it(`ends the machine for ${title}`, () => {
      thrown = error;
      harness.run('SET', 'a', '1');
      harness.machine.save();
      assert.throws(
        () =>
          harness.runBatch([
            ['SET', 'a', '2'],
            ['BREAKDOWN', 'x'],
          ]),
        (caught) =>
          caught instanceof FatalMachineError &&
          caught.code === 'resource' &&
          caught.cause === error &&
          caught.message.startsWith('Cannot apply entries after index 1: '),
      );
      assert.deepEqual(failures, []);
      assert.throws(() => harness.run('GET', 'a'), FatalMachineError);
      // Nothing of the entry is kept; the log brings it again.
      harness.machine.close();
      harness.machine = openMachine(harness.directory);
      assert.equal(harness.machine.startedFrom, 'live');
      assert.equal(harness.machine.appliedIndex, 1);
      assert.equal(harness.run('GET', 'a'), '1');
    });
  }

  it('ends the machine for a missing file in the dry run of a two-phase commit', () => {
    harness.raiseVersion();
    harness.run(...takeSlotsArgs([[0, 16_383]]));
    const parts = [encodeTransactionRecord([encodeBatch([['BREAKDOWN', 'b']])])];
    harness.run(...twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots: [3300], parts }));
    const { twoPhase } = harness.machine;
    assert.equal(twoPhase.dryRun(twoPhase.locks[0]!, 1).outcomes[0]!.kind, 'refused');
    thrown = errorOf(() => fs.readFileSync(`${harness.directory}/missing`));
    assert.throws(() => twoPhase.dryRun(twoPhase.locks[0]!, 1), FatalMachineError);
  });

  const catching = [
    "redis.pcall('breakdown', 'x')",
    "pcall(redis.call, 'breakdown', 'x')",
    "xpcall(function() redis.call('breakdown', 'x') end, function() return 1 end)",
    "coroutine.resume(coroutine.create(function() redis.call('breakdown', 'x') end))",
    "pcall(coroutine.wrap(function() redis.pcall('breakdown', 'x') end))",
  ];
  for (const code of catching) {
    it(`is not hidden by ${code}`, () => {
      harness.raiseVersion();
      const script = `${code} return 'caught'`;
      const reply = harness.run('EVAL', script, '0');
      assert.equal(reply, "-ERR internal error in 'eval' command");
      thrown = new RangeError('Maximum call stack size exceeded');
      assert.throws(() => harness.run('EVAL', script, '0'), FatalMachineError);
    });
  }

  const deterministic: [string, unknown][] = [
    ['a violated constraint', sqliteError('SQLITE_CONSTRAINT_UNIQUE')],
    ['a value too big', sqliteError('SQLITE_TOOBIG')],
    ['an error in a statement', sqliteError('SQLITE_ERROR')],
    ['an invalid length', new RangeError('Invalid array length')],
    ['something that is no error', 'a string'],
    ['nothing at all', undefined],
  ];
  for (const [title, error] of deterministic) {
    it(`answers with an error for ${title}`, () => {
      thrown = error;
      assert.equal(harness.run('BREAKDOWN', 'x'), internalError);
      assert.deepEqual(failures, [[error, 'breakdown']]);
    });
  }
});
