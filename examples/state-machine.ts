// Runs one Redis command on the data in a directory with `holt/sqlite-sm`, without a server.
//
//   node dist/examples/state-machine.js data/example INCR visits
//
// It has no log, so the data lasts only until the machine reboots or this program crashes.

import fs from 'node:fs';
import os from 'node:os';
import { dirname } from 'node:path';
import { nodeEffects } from 'holt/raft';
import { encodeReply, errorReply, okReply } from 'holt/resp';
import {
  applyVersionMax,
  commandByteLength,
  type DataCommand,
  encodeCommand,
  type MachineFiles,
  type ReplySink,
  raiseVersionArgs,
  SqliteStateMachine,
  writeKind,
} from 'holt/sqlite-sm';

const files: MachineFiles = {
  readFile: (path) => (fs.existsSync(path) ? fs.readFileSync(path) : undefined),
  writeFileDurably(path, bytes) {
    fs.writeFileSync(`${path}.tmp`, bytes, { flush: true });
    fs.renameSync(`${path}.tmp`, path);
    nodeEffects.files.syncDirectorySync(dirname(path));
  },
  unlinkDurably(path) {
    fs.rmSync(path, { force: true });
    nodeEffects.files.syncDirectorySync(dirname(path));
  },
  stat(path) {
    const stat = fs.statSync(path, { throwIfNoEntry: false, bigint: true });
    if (stat === undefined) return undefined;
    const { dev: device, ino: inode, birthtimeMs, size, mtimeNs: modifiedNs } = stat;
    return { device, inode, birthMs: Number(birthtimeMs), byteLength: Number(size), modifiedNs };
  },
  open: (path, mode) => nodeEffects.files.open(path, mode),
  copy: (source, target, done) => fs.copyFile(source, target, (error) => done(error ?? undefined)),
  copySync: (source, target) => fs.copyFileSync(source, target),
};

/** APP.RAISE key number: keeps the larger of the stored number and the given one. */
const raise: DataCommand = {
  name: 'app.raise',
  arity: 3,
  flags: ['write', 'denyoom'],
  categories: ['@string'],
  keySpecs: [{ flags: ['RW'], beginIndex: 1, lastKey: 0, keyStep: 1, limit: 0 }],
  tips: [],
  group: 'string',
  since: '1.0.0',
  summary: 'Raise a number to at least another one.',
  complexity: 'O(1)',
  run({ strings }, args) {
    const [, key, number] = args as [Buffer, Buffer, Buffer];
    const stored = strings.read(key);
    if (stored === null) return errorReply('WRONGTYPE the key is not a string');
    const row = strings.findValue(key);
    if (row === undefined) strings.insert(key, number, null);
    else if (Number(number) > Number(stored)) strings.set(row, number);
    return okReply;
  },
};

/** Linux has an id for each boot. Elsewhere the minute of the boot stands in for it. */
function readBootId(): string {
  const path = '/proc/sys/kernel/random/boot_id';
  if (fs.existsSync(path)) return fs.readFileSync(path, 'utf8').trim();
  return String(Math.round((Date.now() - 1000 * os.uptime()) / 60_000));
}

const [directory, ...words] = process.argv.slice(2);
if (directory === undefined || words.length === 0) {
  console.error('Give a directory, and a command with its arguments');
  process.exit(2);
}
fs.mkdirSync(directory, { recursive: true });

const machine = SqliteStateMachine.open({
  directory,
  bootId: readBootId(),
  files,
  timers: nodeEffects.timers,
  clock: nodeEffects.clock,
  random: Math.random,
  commands: [raise],
});

/** With Raft, the entry comes from its log, and every replica applies the same one. */
function apply(args: readonly Buffer[], sink?: ReplySink): void {
  const payload = Buffer.alloc(commandByteLength(args));
  encodeCommand(payload, 0, writeKind, 0, args);
  const index = machine.appliedIndex + 1;
  const stamp = Math.max(Date.now(), machine.lastStamp);
  machine.apply({ index, term: 1, stamp, kind: 'command', payload }, sink);
}

// A new state has only the commands of the first release.
if (machine.applyVersion < applyVersionMax) apply(raiseVersionArgs(applyVersionMax));
apply(
  words.map((word) => Buffer.from(word)),
  { reply: (_position, reply) => process.stdout.write(encodeReply(reply, 2)) },
);
machine.close();
