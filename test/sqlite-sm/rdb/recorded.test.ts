import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import {
  findCommand,
  raiseVersionArgs,
  readRdbFile,
  sealPayload,
  versionOfCommand,
} from '../../../sqlite-sm/index.js';
import { useMachine } from '../machine-fixture.js';
import { recordedFile, recordedPayloads, recordedServers } from './recorded.js';

const dueMs = 4_102_444_800_000;
const reads = [
  ['GET string', 'value'],
  ['LRANGE list 0 -1', ['a', '7', '-300']],
  ['SMEMBERS set', ['a']],
  ['SMEMBERS integers', ['-5', '3']],
  ['ZRANGE scores (1 2.5 BYSCORE', ['two']],
  ['HGETALL hash', ['field', 'value']],
  ['HPEXPIRETIME timed-hash FIELDS 2 a b', [dueMs, -1]],
  [
    'XRANGE stream - +',
    [
      ['1-1', ['a', '1']],
      ['3-1', ['b', '3']],
    ],
  ],
  ['XPENDING stream first', [1, '1-1', '1-1', [['ada', '1']]]],
  ['XPENDING stream second - + 1', []],
  [
    'XRANGE boundary - +',
    [
      ['1-1', ['f', 'x'.repeat(16_378)]],
      ['1-2', ['f', 'last']],
    ],
  ],
] as const;

const refusals = {
  'redis-8.6': {},
  'redis-8.8': { array: '-ERR Arrays are not supported' },
  'valkey-9.1': {},
};

describe('Data of current versions of Redis and Valkey', () => {
  const harness = useMachine();
  const run = (...args: (string | Buffer)[]) => harness().run(...args);

  function assertRestored(payloads: ReadonlyMap<string, Buffer>, expectedRefusals: object): void {
    const replies = [...payloads].map(([key, payload]) => [key, run('RESTORE', key, '0', payload)]);
    const refused = replies.filter(([, reply]) => reply !== '+OK');
    assert.deepEqual(Object.fromEntries(refused), expectedRefusals);
    assert.equal(run('DBSIZE'), payloads.size - refused.length);
    for (const [read, reply] of reads) assert.deepEqual(run(...read.split(' ')), reply, read);
    if (payloads.has('vectors') && !('vectors' in expectedRefusals))
      assert.equal(run('TYPE', 'vectors'), '+vectorset');
  }

  for (const server of recordedServers) {
    it(`payloads of ${server} are restored, or refused with the reason`, () => {
      harness().raiseVersion();
      const { keys, functions } = recordedPayloads(server);
      assertRestored(keys, refusals[server]);
      assert.equal(run('function|restore', 'restore', functions), '+OK');
      assert.equal(run('FCALL', 'one', '0'), 1);
    });

    it(`a file of ${server} gives the same keys`, async () => {
      harness().raiseVersion();
      const payloads = new Map<string, Buffer>();
      const modules: string[] = [];
      const chunks = fs.createReadStream(recordedFile(server), { highWaterMark: 50 });
      for await (const record of readRdbFile(chunks)) {
        if (record.kind === 'module') modules.push(`${record.key?.name}`);
        if (record.kind !== 'key') continue;
        payloads.set(`${record.name}`, sealPayload(record.contents, record.version));
        assert.equal(record.expiresMs, `${record.name}` === 'string' ? dueMs : undefined);
      }
      assert.deepEqual(modules, []);
      assertRestored(payloads, refusals[server]);
    });
  }

  it('a key with metadata of a module is restored only if the module allows dropping it', () => {
    harness().raiseVersion();
    const payload = (flags: number) =>
      sealPayload(Buffer.of(243, 1, flags, 0, 0, 0, 2, 9, 0, 0, 1, 0x61), 14);
    assert.match(String(run('RESTORE', 'k', '0', payload(0))), /metadata of modules/);
    assert.equal(run('RESTORE', 'k', '0', payload(1)), '+OK');
    assert.equal(run('GET', 'k'), 'a');
  });

  it('entries of apply version 10 keep their results', () => {
    run(...raiseVersionArgs(10));
    assertRestored(recordedPayloads('redis-8.8').keys, {
      ...refusals['redis-8.8'],
      idempotent: '-ERR Streams with idempotent producers (XADD IDMP) are not supported',
      released: '-ERR Streams with entries released by XNACK are not supported',
      vectors: '-ERR Values of modules are not supported',
    });
  });

  it('entries of apply version 6 keep their results', () => {
    run(...raiseVersionArgs(6));
    const wrongVersion = '-ERR DUMP payload version or checksum are wrong';
    const badFormat = '-ERR Bad data format';
    const { keys, functions } = recordedPayloads('redis-8.8');
    for (const payload of keys.values()) {
      assert.equal(run('RESTORE', 'k', '0', payload), wrongVersion);
    }
    assert.equal(run('function|restore', 'restore', functions), wrongVersion);
    for (const key of ['stream', 'array']) {
      const relabelled = sealPayload(keys.get(key)!.subarray(0, -10), 12);
      assert.equal(run('RESTORE', 'k', '0', relabelled), badFormat);
    }
    const boundary = recordedPayloads('valkey-9.1').keys.get('boundary')!;
    assert.equal(run('RESTORE', 'k', '0', boundary), badFormat);
  });

  it('only a payload of Redis 8.6 or later needs apply version 7', () => {
    const versionOf = (...words: (string | Buffer)[]) => {
      const args = words.map((word) => Buffer.from(word));
      return versionOfCommand(findCommand(args[0]!)!, 0, args);
    };
    for (const server of recordedServers) {
      const { keys, functions } = recordedPayloads(server);
      const expected = server === 'valkey-9.1' ? 3 : 7;
      assert.equal(versionOf('RESTORE', 'k', '0', keys.get('string')!), expected);
      assert.equal(versionOf('RESTORE-ASKING', 'k', '0', keys.get('string')!), expected);
      assert.equal(versionOf('function|restore', 'restore', functions), expected);
    }
    assert.equal(versionOf('RESTORE', 'k', '0', 'short'), 3);
    assert.equal(versionOf('RESTORE'), 3);
  });
});
