import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import {
  commandByteLength,
  decodeRecord,
  encodeCommand,
  encodeNumbered,
  encodePermissions,
  numberedByteLength,
  numberedKind,
  writeKind,
} from '../../../sqlite-sm/index.js';
import { Session } from '../../../src/frontend/connection/session.js';
import { SharedPermissions } from '../../../src/group/shared-permissions.js';
import { PendingCommand } from '../../../src/link/pending-command.js';
import { SeededRandom } from '../../sqlite-sm/machine-fixture.js';

const entryBytes = 2000;
const first = 64;

/** Entries in turn in the same buffer. */
class EntryLog {
  readonly batchBuffer = Buffer.alloc(entryBytes);
  readonly entries: Buffer[] = [];
  #end = first;

  offsetOfNext(byteLength: number): number | undefined {
    return this.#end > first && this.#end + byteLength <= entryBytes ? this.#end : undefined;
  }

  reserve(byteLength: number): number {
    if (this.offsetOfNext(byteLength) === undefined) this.seal();
    const offset = this.#end;
    this.#end += byteLength;
    return offset;
  }

  seal(): void {
    if (this.#end > first) {
      this.entries.push(Buffer.from(this.batchBuffer.subarray(first, this.#end)));
    }
    this.#end = first;
  }
}

const target = {
  session: new Session({
    id: 1,
    address: '',
    localAddress: '',
    nowMs: 0,
    isAuthenticated: true,
  }),
  isClosed: false,
  isDirty: false,
  settle: () => {},
  flush: () => {},
  destroy: () => {},
};

/** A user whose name says who it is. */
function permissionsOf(name: string, channelCount = 10): Buffer {
  const channels = Array.from({ length: channelCount }, (_, at) => Buffer.from(`channel:${at}`));
  const grant = { commands: 'all', keys: [], channels, databases: 'all' } as const;
  return encodePermissions({ name, permissions: [grant] });
}

describe('The permissions of scripts in an entry', () => {
  it('are there once for each user, and every record has its own', () => {
    const log = new EntryLog();
    const writers = [new SharedPermissions(log), new SharedPermissions(log)];
    const random = new SeededRandom(5);
    const users = ['ada', 'bob', 'eve'].map((name) => permissionsOf(name));
    const expected: string[] = [];
    for (let number = 1; number <= 500; number++) {
      const user = random.pick([0, 0, 0, 0, 1, 2]);
      const args = [Buffer.from('eval'), Buffer.from(String(number))];
      const byteLength = commandByteLength(args);
      const isNumbered = random.below(2) === 0;
      const permissions = users[user]!;
      const writer = random.pick(writers);
      const pending = new PendingCommand(target);
      if (isNumbered) {
        // As a proxy has sent it.
        const record = Buffer.alloc(byteLength + permissions.length);
        encodeCommand(record, 0, writeKind, 0, args);
        permissions.copy(record, byteLength);
        record[7] = 1;
        record.writeUInt32LE(record.length, 0);
        const numbers = { session: 1, number, confirmed: 0 };
        writer.append(numberedByteLength(byteLength), permissions, pending, (offset) =>
          encodeNumbered(log.batchBuffer, offset, numbers, record, permissions.length),
        );
      } else {
        writer.append(byteLength, permissions, pending, (offset) =>
          encodeCommand(log.batchBuffer, offset, writeKind, 0, args),
        );
      }
      expected.push(`${number} ${user}`);
      if (random.below(20) === 0) log.seal();
    }
    log.seal();
    const found: string[] = [];
    let copies = 0;
    for (const entry of log.entries) {
      for (let offset = 0; offset < entry.length;) {
        const record = decodeRecord(entry, offset);
        const command = record.kind === numberedKind ? record.record : record;
        assert('args' in command);
        const user = users.findIndex((each) => each.equals(command.permissions!));
        found.push(`${command.args[1]} ${user}`);
        offset = record.end;
      }
      for (const user of users) {
        for (let at = entry.indexOf(user); at >= 0; at = entry.indexOf(user, at + 1)) copies++;
      }
    }
    assert.deepEqual(found, expected);
    assert(copies <= log.entries.length * users.length * writers.length);
    assert(copies < 250, `${copies} copies for 500 scripts`);
  });

  it('are in every record where records do not stay together', () => {
    const log = new EntryLog();
    const alone = { batchBuffer: log.batchBuffer, reserve: () => log.reserve(500) };
    const writer = new SharedPermissions(alone);
    const ada = permissionsOf('ada');
    for (let at = 0; at < 3; at++) {
      writer.append(commandByteLength([ada]), ada, new PendingCommand(target), (offset) =>
        encodeCommand(log.batchBuffer, offset, writeKind, 0, [ada]),
      );
    }
    log.seal();
    const [entry] = log.entries;
    for (const offset of [0, 500, 1000]) {
      const record = decodeRecord(entry!.subarray(offset), 0);
      assert(record.kind !== numberedKind && record.permissions!.equals(ada));
    }
  });
});
