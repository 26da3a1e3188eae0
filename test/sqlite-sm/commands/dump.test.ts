import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { okReply } from '../../../resp/index.js';
import {
  correctedApplyVersion,
  findCommand,
  type KeyChange,
  keyEventsOf,
  raiseVersionArgs,
} from '../../../sqlite-sm/index.js';
import { sealPayload } from '../../../sqlite-sm/rdb/footer.js';
import { valueTypes } from '../../../sqlite-sm/rdb/value-types.js';
import { type ShownReply, useMachine } from '../machine-fixture.js';
import { payloadOf, redisForms } from '../rdb/redis-forms.js';

const badFormat = '-ERR Bad data format';
const refused = '-ERR DUMP payload version or checksum are wrong';
const tooLarge = '-ERR The value is larger than 512 MiB, which is the most for a string';

/** A value of each type, and how many versions of the format old servers may lack. */
const values: readonly (readonly [version: number, ...commands: string[][]])[] = [
  [6, ['SET', 'k', '12']],
  [6, ['SET', 'k', 'a text']],
  [6, ['RPUSH', 'k', 'a', '1', '-70000', 'b'.repeat(9000)]],
  [6, ['SADD', 'k', '5', '-1', '3']],
  [6, ['SADD', 'k', 'a', 'b', '7']],
  [8, ['ZADD', 'k', '1', 'a', '-inf', 'b', '2.5', 'c']],
  [6, ['HSET', 'k', 'a', '1', 'b', '']],
  [12, ['HSET', 'k', 'a', '1', 'b', '2'], ['HPEXPIRE', 'k', '5000', 'FIELDS', '1', 'b']],
  [
    9,
    ['XADD', 'k', '1-1', 'a', '1'],
    ['XADD', 'k', '2-1', 'a', '2'],
    ['XADD', 'k', '2-2', 'b', 'c'],
  ],
  [9, ['XADD', 'k', '1-1', 'a', '1'], ['XGROUP', 'CREATE', 'k', 'g', '1-1', 'ENTRIESREAD', '1']],
  // The number of entries ever added is another one than that of entries.
  [10, ['XADD', 'k', '1-1', 'a', '1'], ['XADD', 'k', '5-1', 'a', '1'], ['XDEL', 'k', '1-1']],
  [10, ['XGROUP', 'CREATE', 'k', 'g', '7', 'MKSTREAM']],
  // A consumer that has got nothing yet.
  [
    11,
    ['XADD', 'k', '1-1', 'a', '1'],
    ['XADD', 'k', '1-2', 'a', '1'],
    ['XGROUP', 'CREATE', 'k', 'g', '0'],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', '1', 'STREAMS', 'k', '>'],
    ['XGROUP', 'CREATECONSUMER', 'k', 'g', 'd'],
  ],
];

/** The harness shows doubles with a comma, as RESP3 does. */
function withPlainDoubles(reply: ShownReply): ShownReply {
  if (Array.isArray(reply)) return reply.map(withPlainDoubles);
  return typeof reply === 'string' ? reply.replace(/^,/, '') : reply;
}

describe('DUMP and RESTORE', () => {
  const harness = useMachine();
  const run = (...args: (string | Buffer)[]) => harness().run(...args);
  const keys = () => run('KEYS', '*');

  beforeEach(() => harness().raiseVersion());

  for (const [version, ...commands] of values) {
    it(`a key from ${commands.map((args) => args.join(' ').slice(0, 60)).join(', ')}`, () => {
      for (const args of commands) assert.doesNotMatch(String(run(...args)), /^-/);
      const payload = run('DUMP', 'k') as string;
      assert.equal(payload.charCodeAt(payload.length - 10), version);
      assert.equal(run('RESTORE', 'copy', '0', payload), '+OK');
      assert.equal(run('DUMP', 'copy'), payload);
      assert.equal(run('TYPE', 'copy'), run('TYPE', 'k'));
      assert.equal(run('OBJECT', 'ENCODING', 'copy'), run('OBJECT', 'ENCODING', 'k'));
    });
  }

  for (const form of redisForms) {
    it(`reads ${form.name}`, () => {
      assert.equal(run('RESTORE', 'k', '0', payloadOf(form)), '+OK');
      for (const [read, reply] of form.reads) {
        assert.deepEqual(withPlainDoubles(run(...read.split(' '))), reply);
      }
    });
  }

  it('the first byte means what it means in that version of the format', () => {
    const [candidate, valkey] = ['a release candidate', 'Valkey'].map(
      (name) => redisForms.find((form) => form.name === `a hash with times of ${name}`)!.contents,
    ) as [Buffer, Buffer];
    assert.equal(candidate[0], valkey[0]);
    assert.equal(run('RESTORE', 'k', '0', sealPayload(candidate, 80)), badFormat);
    assert.equal(run('RESTORE', 'k', '0', sealPayload(valkey, 12)), badFormat);
  });

  it('a payload that is cut is refused, and nothing has changed', () => {
    run('SET', 'k', 'kept');
    for (const { contents, version, name } of redisForms) {
      for (let length = 0; length < contents.length; length++) {
        const payload = sealPayload(contents.subarray(0, length), version);
        assert.equal(run('RESTORE', 'k', '0', payload, 'REPLACE'), badFormat, `${name}, ${length}`);
      }
      assert.equal(run('RESTORE', 'k', '0', contents, 'REPLACE'), refused);
    }
    assert.equal(run('GET', 'k'), 'kept');
    assert.deepEqual(keys(), ['k']);
  });

  it('an element that is there twice is refused, and so is a value without elements', () => {
    const twice = (type: number, ...rest: number[]) => Buffer.of(type, 2, ...rest, ...rest);
    const oneA = [1, 0x61];
    for (const contents of [
      twice(valueTypes.set, ...oneA),
      twice(valueTypes.hash, ...oneA, ...oneA),
      twice(valueTypes.sortedSet, ...oneA, ...new Array(8).fill(0)),
      Buffer.of(valueTypes.set, 0),
      Buffer.of(valueTypes.list, 0),
      Buffer.of(valueTypes.hash, 0),
      Buffer.of(valueTypes.sortedSet, 0),
      Buffer.of(valueTypes.module, 0),
      Buffer.of(99),
      // More follows than the value.
      Buffer.of(valueTypes.string, ...oneA, 0),
    ]) {
      assert.equal(run('RESTORE', 'k', '0', sealPayload(contents, 9)), badFormat);
    }
    assert.deepEqual(keys(), []);
  });

  it('no memory is taken for what is only announced', () => {
    const length = [0x80, 0x20, 0, 0, 0];
    const longest = [0x81, ...new Array(8).fill(0xff)];
    for (const [contents, reply] of [
      [[valueTypes.string, ...length], badFormat],
      [[valueTypes.string, ...longest], badFormat],
      [[valueTypes.set, ...longest], badFormat],
      [[valueTypes.stream, ...length, 0], badFormat],
      // Compressed: four bytes cannot become so many.
      [[valueTypes.string, 0xc3, 4, ...length, 0, 0x61, 0xe0, 0], badFormat],
      [[valueTypes.string, 0xc3, 4, 0x80, 0x20, 0, 0, 1, 0, 0x61, 0xe0, 0], tooLarge],
    ] as const) {
      const before = process.memoryUsage().external;
      assert.equal(run('RESTORE', 'k', '0', sealPayload(Buffer.from(contents), 9)), reply);
      assert(process.memoryUsage().external - before < 64 * 1024 * 1024);
    }
  });

  it('refusals come in the order of Redis', () => {
    run('SET', 'k', 'v');
    const payload = run('DUMP', 'k') as string;
    const busy = '-BUSYKEY Target key name already exists.';
    const notInteger = '-ERR value is not an integer or out of range';
    assert.equal(run('RESTORE', 'k', 'x', 'x', 'OTHER'), '-ERR syntax error');
    assert.equal(run('RESTORE', 'k', 'x', 'x', 'FREQ', '1', 'IDLETIME', '1'), '-ERR syntax error');
    assert.equal(run('RESTORE', 'k', 'x', 'x', 'IDLETIME', 'x'), notInteger);
    assert.match(String(run('RESTORE', 'k', 'x', 'x', 'IDLETIME', '-1')), /^-ERR Invalid IDLETIME/);
    assert.match(String(run('RESTORE', 'k', 'x', 'x', 'FREQ', '256')), /^-ERR Invalid FREQ/);
    assert.equal(run('RESTORE', 'k', 'x', 'x'), busy);
    assert.equal(run('RESTORE', 'k', 'x', 'x', 'REPLACE'), notInteger);
    assert.equal(run('RESTORE', 'new', '-1', 'x'), '-ERR Invalid TTL value, must be >= 0');
    assert.equal(run('RESTORE', 'new', '1', 'x'), refused);
    assert.equal(run('RESTORE-ASKING', 'k', '0', payload), busy);
    assert.equal(run('RESTORE-ASKING', 'k', '0', payload, 'replace'), '+OK');
  });

  it('the time counts from now, or is absolute', () => {
    run('SADD', 's', 'a');
    const payload = run('DUMP', 's') as string;
    const { nowMs } = harness();
    run('RESTORE', 'a', '500', payload);
    run('RESTORE', 'b', String(nowMs + 700), payload, 'ABSTTL');
    assert.deepEqual([run('PTTL', 'a'), run('PTTL', 'b')], [500, 700]);
    // A time that has passed deletes what is replaced.
    assert.equal(run('RESTORE', 'a', '5', payload, 'ABSTTL', 'REPLACE'), '+OK');
    assert.equal(run('EXISTS', 'a'), 0);
    assert.equal(run('DUMP', 'a'), null);
  });

  it('a hash whose fields have all expired is no key', () => {
    run('HSET', 'h', 'a', '1');
    run('HPEXPIRE', 'h', '10', 'FIELDS', '1', 'a');
    const payload = run('DUMP', 'h') as string;
    harness().nowMs += 20;
    assert.equal(run('RESTORE', 'copy', '1000', payload), '+OK');
    assert.deepEqual(keys(), []);
  });

  it('clients are told of the new key, and not of what it replaces', () => {
    const eventsOf = (...kinds: KeyChange['kind'][]): string[] => {
      const command = findCommand(Buffer.from('restore'))!;
      const changes = kinds.map((kind) => ({ database: 0, name: Buffer.from('k'), kind }));
      const executed = { command, args: [], database: 0, reply: okReply, changes };
      return keyEventsOf(executed).map(({ event }) => event);
    };
    assert.deepEqual(eventsOf('created'), ['new', 'restore']);
    assert.deepEqual(eventsOf('removed', 'created'), ['new', 'restore']);
    assert.deepEqual(eventsOf('removed'), ['del']);
  });

  it('a stream entry with more fields than fit into the arguments of a function [slow]', () => {
    const fields = Array.from({ length: 130_000 }, (_, at) => [`f${at}`, 'v']).flat();
    harness().runBatch([['XADD', 'k', '1-1', ...fields]]);
    const script = "return redis.call('restore', KEYS[2], 0, redis.call('dump', KEYS[1]))";
    assert.deepEqual(run('EVAL', script, '2', 'k', 'copy'), '+OK');
    assert.deepEqual(run('DUMP', 'copy'), run('DUMP', 'k'));
  });

  it('is the same after a restart', () => {
    for (const [at, form] of redisForms.entries()) run('RESTORE', `k${at}`, '0', payloadOf(form));
    const digest = harness().machine.digest();
    harness().machine.save();
    harness().reopen();
    assert.equal(harness().machine.digest(), digest);
  });
});

describe('RESTORE below the version that has types of release candidates', () => {
  const harness = useMachine();

  it('refuses them, as members of older releases do', () => {
    harness().run(...raiseVersionArgs(correctedApplyVersion - 1).map(String));
    for (const form of redisForms) {
      const reply = harness().run('RESTORE', 'k', '0', payloadOf(form), 'REPLACE');
      const expected = form.name.endsWith('release candidate') ? badFormat : '+OK';
      assert.equal(reply, form.version === 15 ? refused : expected, form.name);
    }
  });
});
