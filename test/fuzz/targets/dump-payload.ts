// What RESTORE gets: values in every form of Redis, damaged, with a checksum that is right.
//
// Checked: the payload is restored or refused with a known error, and a refused one leaves no
// key behind; what was restored comes out of DUMP as a payload that gives the same value; the reader
// of files finds the same end of the value.

import assert from 'node:assert/strict';
import { isErrorReply, type Reply } from '../../../resp/index.js';
import { applyVersionMax, findCommand, MalformedRdbError } from '../../../sqlite-sm/index.js';
import { openPayload, payloadVersion, sealPayload } from '../../../sqlite-sm/rdb/footer.js';
import { keyMetadataOpcode } from '../../../sqlite-sm/rdb/key-metadata.js';
import { TooLargeRdbError } from '../../../sqlite-sm/rdb/rdb-errors.js';
import { RdbReader } from '../../../sqlite-sm/rdb/reader.js';
import { skipValue } from '../../../sqlite-sm/rdb/skip-value.js';
import { valueTypeOf } from '../../../sqlite-sm/rdb/value-types.js';
import { randomInteger } from '../../faults/seeded-random.js';
import { makeKeyspace } from '../../sqlite-sm/keyspace-fixture.js';
import { recordedPayloads, recordedServers } from '../../sqlite-sm/rdb/recorded.js';
import { redisForms } from '../../sqlite-sm/rdb/redis-forms.js';
import { mutated, pick, type Random } from '../mutate.js';
import type { FuzzTarget, Verdict } from '../target.js';

/** Holt's own streams are valid in every later version. */
const streamVersion = 12;

const forms = [
  ...redisForms,
  ...recordedServers.flatMap((server) =>
    [...recordedPayloads(server).keys.values()].map((payload) => ({
      contents: openPayload(payload)!,
      version: payloadVersion(payload),
    })),
  ),
  { contents: Buffer.of(keyMetadataOpcode, 1, 1, 0, 0, 0, 5, 1, 0x61, 0, 0, 1, 0x61), version: 13 },
];

type Run = (...args: readonly (string | Buffer)[]) => Reply;

export function begin(): Run {
  const keyspace = makeKeyspace();
  keyspace.enter(0, 1_000_000, 1_000_000);
  keyspace.raiseApplyVersion(applyVersionMax);
  return (...args) => {
    const texts = args.map((arg) => (typeof arg === 'string' ? Buffer.from(arg) : arg));
    const reply = findCommand(texts[0]!)!.run(keyspace, texts);
    keyspace.settle();
    return reply;
  };
}

function make(random: Random): Buffer {
  const isStream = random() < 0.2;
  const { contents, version } = isStream
    ? { contents: streamFrom(random), version: streamVersion }
    : pick(random, forms);
  return sealPayload(random() < 0.2 ? contents : mutated(random, contents), version);
}

function streamFrom(random: Random): Buffer {
  const run = begin();
  const count = randomInteger(random, 1, 5);
  for (let at = 1; at <= count; at++) run('XADD', 'k', `5-${at}`, pick(random, ['a', 'b']), '1');
  run('XGROUP', 'CREATE', 'k', 'g', '0');
  run('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', '2', 'STREAMS', 'k', '>');
  if (random() < 0.5) run('XGROUP', 'CREATECONSUMER', 'k', 'g', 'd');
  if (random() < 0.5) run('XDEL', 'k', '5-1');
  return openPayload(run('DUMP', 'k') as Buffer)!;
}

/** Whether the reader of files takes exactly these bytes for one value. */
function isSkippedWhole(input: Buffer): boolean {
  const reader = new RdbReader(openPayload(input)!);
  try {
    const byte = reader.byte();
    if (byte === keyMetadataOpcode) return true;
    skipValue(reader, valueTypeOf(byte, payloadVersion(input)));
    return reader.isAtEnd;
  } catch (error) {
    if (error instanceof MalformedRdbError || error instanceof TooLargeRdbError) return false;
    throw error;
  }
}

function check(input: Buffer): Verdict {
  const run = begin();
  const reply = run('RESTORE', 'k', '0', input);
  const isWhole = isSkippedWhole(input);
  if (isErrorReply(reply)) {
    assert.match(
      reply.text,
      /^ERR (Bad data format|The value is larger than 512 MiB|.* not supported$)/,
    );
    assert.equal(run('DBSIZE'), 0);
    return 'refused';
  }
  assert(isWhole);
  const payload = run('DUMP', 'k');
  // All fields of a hash may have expired.
  if (payload === null) return 'accepted';
  assert.equal((run('RESTORE', 'copy', '0', payload as Buffer) as { text: string }).text, 'OK');
  assert.deepEqual(run('DUMP', 'copy'), payload);
  return 'accepted';
}

export const dumpPayload: FuzzTarget = { name: 'dump-payload', runsInTest: 3000, make, check };
