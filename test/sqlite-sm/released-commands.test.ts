// Parts of an embedder, as they were written for releases: what they name of `holt/sqlite-sm` has
// to stay. This file is compiled, so a name that is gone fails there.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import {
  type ClientSession,
  type DataCommand,
  type Door,
  importingReply,
  importRefusal,
  keysInRange,
  type MachineFiles,
  openDoorArgs,
  SlotCopy,
} from '../../sqlite-sm/index.js';
import { machineFiles } from '../../src/disk/files.js';
import {
  MachineHarness,
  makeDirectory,
  openMachine,
  removeDirectories,
} from './machine-fixture.js';

/** Appends to the value if it does not end so, and returns the number of its bytes. */
const endWith: DataCommand = {
  name: 'app.endwith',
  arity: 3,
  flags: ['write', 'denyoom'],
  categories: ['@string'],
  keySpecs: [{ flags: ['RW'], beginIndex: 1, lastKey: 0, keyStep: 1, limit: 0 }],
  tips: [],
  group: 'string',
  since: '1.0.0',
  summary: 'Lets a value end with some bytes.',
  complexity: 'O(N)',
  run(keyspace, args) {
    const [, name, end] = args as [Buffer, Buffer, Buffer];
    const row = keyspace.findValue(name);
    keyspace.countLookup(row);
    if (row === undefined) {
      keyspace.insertString(name, end, keyspace.nowMs + 60_000);
      return end.length;
    }
    const value = row[4];
    if (value === null) return null;
    if (value.subarray(-end.length).equals(end)) return value.length;
    const longer = Buffer.concat([value, end]);
    if (longer.length > 8) keyspace.replaceString(row, longer, null);
    else keyspace.setValue(row, longer);
    return longer.length;
  },
};

/** Swaps two strings, and returns the longer one. */
const swap: DataCommand = {
  ...endWith,
  name: 'app.swap',
  keySpecs: [{ flags: ['RW'], beginIndex: 1, lastKey: -1, keyStep: 1, limit: 0 }],
  run(keyspace, args) {
    const [, one, other] = args as [Buffer, Buffer, Buffer];
    const head = keyspace.findHead(one);
    const length = keyspace.findLength(other);
    if (head === undefined || length === undefined || keyspace.needsTick) return null;
    const values = [keyspace.stringOf(head), keyspace.stringOf(length)] as const;
    const before = keyspace.counter;
    if (!keyspace.putPlainString(one, values[1])) keyspace.replaceString(head, values[1], null);
    keyspace.setValue(keyspace.findHead(other)!, values[0]);
    assert(keyspace.counter > before);
    assert.equal(keyspace.readLength(one)?.[4], values[1].length);
    return keyspace.readString(values[0].length > values[1].length ? other : one) ?? null;
  },
};

describe('What programs use of releases', () => {
  after(removeDirectories);

  it('runs a command that reads and changes strings', () => {
    const harness = new MachineHarness({ commands: [endWith, swap] });
    harness.machine.onMiss = (_, name) => assert.fail(`${name} was missed, and it has no name`);
    assert.equal(harness.run('app.endwith', 'k', 'one'), 3);
    assert.equal(harness.run('ttl', 'k'), 60);
    assert.equal(harness.run('app.endwith', 'k', 'one'), 3);
    assert.equal(harness.run('app.endwith', 'k', 'two'), 6);
    assert.equal(harness.run('ttl', 'k'), 60);
    assert.equal(harness.run('app.endwith', 'k', 'three'), 11);
    assert.equal(harness.run('ttl', 'k'), -1);
    harness.run('set', 'short', 's');
    assert.equal(harness.run('app.swap', 'k', 'short'), 'onetwothree');
    assert.deepEqual(harness.run('mget', 'k', 'short'), ['s', 'onetwothree']);
    harness.machine.close();
  });

  it('runs a command that opens and saves a collection', () => {
    const run: DataCommand['run'] = (keyspace, [, name]) => {
      const kind = keyspace.collections.typeOf(keyspace.findHead(name!)![2]);
      const list = keyspace.edit(name!, kind)!;
      keyspace.save(list, kind);
      const { body } = keyspace.peekCollection(name!)!;
      return [Buffer.from(list.body.name), Number(body.number === list.data.number)];
    };
    const harness = new MachineHarness({ commands: [{ ...endWith, arity: 2, run }] });
    harness.raiseVersion();
    harness.run('rpush', 'list', 'a');
    assert.deepEqual(harness.run('app.endwith', 'list'), ['list', 1]);
    harness.machine.close();
  });

  it('runs a command that takes a random key and flushes its database', () => {
    const run: DataCommand['run'] = (keyspace) => {
      const name = keyspace.readRandomName() ?? null;
      keyspace.flushDatabase();
      return name;
    };
    const harness = new MachineHarness({ commands: [{ ...endWith, arity: 1, keySpecs: [], run }] });
    harness.run('set', 'k', 'v');
    assert.equal(harness.run('app.endwith'), 'k');
    assert.equal(harness.run('dbsize'), 0);
    harness.machine.close();
  });

  it('makes a copy of slots, tells it of changes, and hears of its end', () => {
    const run: DataCommand['run'] = ({ databases, collections, keys }, [, name]) => {
      const ended: SlotCopy[] = [];
      const state = () => ({ databases, collections });
      const copy = new SlotCopy(state, [[0, 16_383]], (each) => ended.push(each));
      const hasBatch = () => Number(copy.next(1000) !== undefined);
      const batches = [hasBatch(), hasBatch()];
      copy.onChange(keys, keys.find(name!));
      batches.push(hasBatch());
      copy.end();
      return [batches, ended.indexOf(copy)];
    };
    const harness = new MachineHarness({ commands: [{ ...endWith, arity: 2, run }] });
    harness.run('set', 'k', 'v');
    assert.deepEqual(harness.run('app.endwith', 'k'), [[1, 0, 1], 0]);
    harness.machine.close();
  });

  it('recognizes the refusal of a write during an import', () => {
    assert.equal(importRefusal({}), importingReply);
  });

  it('saves the state, and finds the sessions of proxies', () => {
    const harness = new MachineHarness();
    const { machine } = harness;
    const session = harness.run(...openDoorArgs(Buffer.alloc(16, 1), Buffer.alloc(16, 2)));
    const before: number = machine.flushedIndex;
    assert(before < machine.appliedIndex);
    machine.flush();
    assert.equal(machine.flushedIndex, machine.appliedIndex);
    while (machine.hasGarbage) machine.reclaim(100);
    const door: Door | undefined = machine.door(session as number);
    const client: ClientSession | undefined = machine.clientSession(session as number);
    assert(door !== undefined);
    assert.equal(client, door);
    assert.deepEqual([...machine.doors], [door]);
    assert.deepEqual([...machine.clientSessions], [door]);
    machine.close();
  });

  it('finds keys by first, last and step alone', () => {
    const args = ['mset', 'a', '1', 'b', '2'].map((word) => Buffer.from(word));
    const keys = keysInRange({ firstKey: 1, lastKey: -1, keyStep: 2 }, args);
    assert.deepEqual(keys.map(String), ['a', 'b']);
  });

  it('continues from the file of a machine whose files do not say when they changed', () => {
    const files: MachineFiles = {
      ...machineFiles,
      stat(path) {
        const stat = machineFiles.stat(path);
        if (stat === undefined) return undefined;
        const { device, inode, birthMs, byteLength, modifiedNs } = stat;
        return { device, inode, birthMs, byteLength, modifiedNs };
      },
    };
    const directory = makeDirectory();
    openMachine(directory, { files }).close();
    const again = openMachine(directory, { files });
    assert.equal(again.startedFrom, 'live');
    again.close();
    fs.writeFileSync(`${directory}/live.db-wal`, 'SQLite would play it back');
    const anew = openMachine(directory, { files });
    assert.equal(anew.startReason, 'the database was changed after it was closed');
    anew.close();
  });
});
