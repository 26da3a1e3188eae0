// What a proxy says to the leader of a group.
//
// Checked: whatever it says, nothing gets into the log but commands that a client may give, with
// numbers that rise; and what is taken is the same however the stream is cut.

import assert from 'node:assert/strict';
import type { Connection } from '../../../raft/effects/effects.js';
import {
  commandByteLength,
  decodeRecord,
  encodeCommand,
  findCommand,
  noScripts,
  noSearchStatistics,
  numberedKind,
  readKind,
  transactionKind,
  writeKind,
} from '../../../sqlite-sm/index.js';
import { ProxyLink } from '../../../src/group/sessions/proxy-link.js';
import { frameHeadBytes, writeFrameHead } from '../../../src/link/frames.js';
import {
  confirmFrame,
  delegatedDetail,
  frameKind,
  leaveFrame,
  openFrame,
  pingFrame,
  waitFrame,
} from '../../../src/link/messages.js';
import { encodedCommand } from '../../../src/link/records.js';
import { Statistics } from '../../../src/statistics/statistics.js';
import { randomInteger } from '../../faults/seeded-random.js';
import { admissionTo } from '../../src/group/open-admission.js';
import { mutated, pick, type Random } from '../mutate.js';
import { waysToCut } from '../pieces.js';
import type { FuzzTarget, Verdict } from '../target.js';

const lines = [
  ['SET', 'key', 'value'],
  ['INCR', 'key'],
  ['MSET', 'a', '1', 'b', '2'],
  ['GET', 'key'],
  ['EXISTS', 'a', 'b'],
  ['holt|close-door', '1'],
];

const pop = encodedCommand(
  writeKind,
  0,
  ['BLPOP', 'key', '0'].map((word) => Buffer.from(word)),
);

function make(random: Random): Buffer {
  const frames = [openFrame(1, Buffer.alloc(16, 1), Buffer.alloc(16, 2))];
  for (let number = 1; number <= randomInteger(random, 0, 6); number += 1) {
    const words = pick(random, lines).map((word) => Buffer.from(word));
    const isWrite = findCommand(words[0]!)?.isWrite !== false;
    const frame = Buffer.alloc(frameHeadBytes + commandByteLength(words));
    const kind = isWrite ? frameKind.command : pick(random, [frameKind.read, frameKind.versions]);
    const start = writeFrameHead(frame, 0, kind, number, frame.length - frameHeadBytes);
    encodeCommand(frame, start, isWrite ? writeKind : readKind, 0, words);
    frames.push(frame);
    if (random() < 0.2)
      frames.push(
        pick(random, [
          pingFrame({
            wantsWriteLimits: true,
            isPaused: random() < 0.5,
            slowFrom: randomInteger(random, 0, 10),
          }),
          confirmFrame(number),
          confirmFrame(number, { lastNumber: number + 1, term: 1, replicaId: 'follower' }),
          waitFrame(1, pop, delegatedDetail),
          leaveFrame(1, pick(random, [0, delegatedDetail])),
        ]),
      );
  }
  const valid = Buffer.concat(frames);
  return random() < 0.3 ? valid : mutated(random, valid);
}

interface Outcome {
  readonly records: readonly string[];
  readonly reads: number;
  readonly isClosed: boolean;
}

function hear(pieces: readonly Buffer[]): Outcome {
  let onData: (chunk: Buffer) => void = () => {};
  const connection: Connection = {
    write: (_buffers, sent) => sent(),
    onData: (callback) => {
      onData = callback;
    },
    onClose: () => {},
    destroy: () => {},
  };
  const taken: Buffer[] = [];
  let reads = 0;
  const link = new ProxyLink('proxy', connection, {
    log: { isServing: true, term: 1, appliedIndex: 0 },
    admission: admissionTo({
      isServing: true,
      appliedIndex: 0,
      pendingBytes: 0,
      reserve: (byteLength) => taken.push(Buffer.alloc(byteLength)) * 0,
      get batchBuffer() {
        return taken.at(-1)!;
      },
      requestRead: () => {
        reads += 1;
      },
    }),
    owns: () => true,
    keys: { join: () => ({ waitOn: () => {}, leave: () => {} }) },
    keyspace: () => ({ keys: 0, expires: 0, averageTtlMs: 0 }),
    machine: { ownedSlots: [], scriptCounts: noScripts },
    searchStatistics: () => noSearchStatistics,
    feedReports: () => [],
    snapshots: {
      status: () => ({ isTaking: false, newest: undefined, lastError: undefined }),
      changes: () => 0,
      take: () => {},
    },
    statistics: new Statistics(0),
    runReads: () => {},
    markDirty: () => {},
    monotonicMs: () => 0,
    onEvent: () => {},
    open: (opening, _number, { incarnation, server }) =>
      opening.opened({
        session: 1,
        incarnation,
        server,
        lastTaken: 0,
        confirmed: 0,
        replies: new Map(),
      }),
    onClosed: () => {},
  });
  for (const piece of pieces) onData(piece);
  return { records: taken.map((each) => each.toString('hex')), reads, isClosed: link.isClosed };
}

function check(input: Buffer, random: Random): Verdict {
  const [whole, ...others] = waysToCut(input, random).map(hear);
  for (const other of others) assert.deepEqual(other, whole);
  let last = 0;
  for (const hexadecimal of whole!.records) {
    const record = decodeRecord(Buffer.from(hexadecimal, 'hex'), 0);
    assert(record.kind === numberedKind && record.number > last);
    last = record.number;
    const inner = record.record;
    const commands = inner.kind === transactionKind ? inner.commands : [inner];
    for (const { args, kind } of commands) {
      const command = findCommand(args[0]!);
      assert(command !== undefined && command.isWrite === (kind === writeKind));
    }
  }
  return whole!.isClosed ? 'refused' : 'accepted';
}

export const proxyLink: FuzzTarget = { name: 'proxy-link', runsInTest: 300, make, check };
