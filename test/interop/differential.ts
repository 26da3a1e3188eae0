// Redis itself as the oracle: the same commands, and the same bytes in reply.
//
// A real redis-server runs on a free loopback port. Each command goes to it over a raw socket, and
// to a state machine without any server in between: writes through an entry, reads half through an
// entry and half through `read`. Both replies are compared as bytes, of RESP2 or RESP3, with two
// exceptions that follow from what is compared: times (TTL, PTTL, EXPIRETIME, PEXPIRETIME) may
// differ by what passed between the two, and what comes in no defined order may come in any.
//
// With HOLT_COLD=1, keys and members leave memory before every other command, and their
// fingerprints have four bits.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import * as net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import RedisParser from 'redis-parser';
import { encodeReply, type Reply } from '../../resp/index.js';
import { findCommand, firstSingleShardDatabase, needsNewerStamp } from '../../sqlite-sm/index.js';
import { packing } from '../../sqlite-sm/keyspace/containers/packed-elements.js';
import { wholeLimits } from '../../sqlite-sm/memory/large-values.js';
import {
  encodeBatch,
  MachineHarness,
  readKind,
  readWhole,
  removeDirectories,
  toBuffer,
  writeKind,
} from '../sqlite-sm/machine-fixture.js';
import { pageOut, withMemory } from '../sqlite-sm/restless-machine.js';
import { type OracleName, programOf } from './redis-oracle.js';

/** The two sides run a command within this time of each other, also on a busy machine. */
const clockTolerance: Record<string, bigint> = {
  ttl: 5n,
  pttl: 5000n,
  expiretime: 5n,
  pexpiretime: 5000n,
};

/**
 * Commands whose elements Redis gives in the order of its hash table, and Holt in that in which
 * they came. How many replies belong together: a field and its value do. A small value comes in its
 * order in both.
 */
const unordered: Record<string, number> = {
  hgetall: 2,
  hkeys: 1,
  hvals: 1,
  hscan: 2,
  smembers: 1,
  sscan: 1,
  sunion: 1,
  sinter: 1,
  sdiff: 1,
  zscan: 2,
};

const isCold = process.env.HOLT_COLD === '1';
const usualWholeCount = wholeLimits.count;

export class Differential {
  #limited: ReturnType<typeof withMemory> | undefined;
  #beginCount = 0;
  #comparedCount = 0;
  #oracle: Oracle | undefined;
  #harness: MachineHarness | undefined;

  get oracle(): Oracle {
    return this.#oracle!;
  }

  get harness(): MachineHarness {
    return this.#harness!;
  }

  async start(name: OracleName = 'Redis 7'): Promise<void> {
    const redisServer = programOf(name);
    assert(
      existsSync(redisServer),
      `This test compares with ${name}: install it as .ci/run does, as ${redisServer}`,
    );
    this.#oracle = await Oracle.start(redisServer);
  }

  async stop(): Promise<void> {
    await this.#oracle?.stop();
  }

  /** Both sides are empty then. */
  async begin(): Promise<void> {
    this.#limited = isCold ? withMemory(1) : undefined;
    this.#comparedCount = 0;
    // Collections leave memory as a whole in one test, and member by member in the next.
    if (isCold && this.#beginCount++ % 2 === 0) {
      wholeLimits.count = 0;
      packing.includesPageable = false;
    }
    const coldKeys = { fingerprintBits: 4, keptBytes: 0 };
    this.#harness = new MachineHarness(isCold ? { ...this.#limited, coldKeys } : {});
    this.#harness.raiseVersion();
    await this.oracle.speak(2);
    await this.oracle.ask(['FLUSHALL']);
  }

  end(): void {
    this.harness.machine.close();
    removeDirectories();
    wholeLimits.count = usualWholeCount;
    packing.includesPageable = true;
    const reads = this.#limited?.memory.cold.reads ?? Infinity;
    const isMostlyCold = this.#comparedCount < 1000 || reads > this.#comparedCount / 20;
    assert(isMostlyCold, `${this.#comparedCount} commands have made only ${reads} cold reads`);
  }

  /** Through an entry, or past the log where the command allows it. */
  askMachine(args: readonly string[], isPastLog: boolean): Reply {
    const { harness } = this;
    const command = findCommand(toBuffer(args[0] as string));
    assert(command !== undefined);
    harness.nowMs = Math.max(harness.machine.lastStamp, Date.now());
    if (isPastLog && !command.isWrite) {
      const reply = readWhole(harness.machine, args.map(toBuffer), harness.nowMs);
      assert(reply !== needsNewerStamp, 'Nothing in the stream comes due');
      return reply;
    }
    let answer: Reply | undefined;
    const kind = command.isWrite ? writeKind : readKind;
    harness.machine.apply(harness.entry(encodeBatch([[...args]], { kind })), {
      reply: (_position, reply) => {
        answer = reply;
      },
    });
    assert(answer !== undefined);
    return answer;
  }

  async compare(args: readonly string[], isPastLog: boolean, what: string): Promise<void> {
    if (isCold && this.#comparedCount++ % 2 === 0) await pageOut(this.harness.machine);
    await this.#compareReply(args, this.askMachine(args, isPastLog), what);
  }

  /** Names, values and times of every database. `reads` are what else is asked of each key. */
  async compareContents(what: string, reads: readonly string[] = []): Promise<void> {
    const { oracle, harness } = this;
    for (let db = 0; db < firstSingleShardDatabase; db++) {
      assert.equal((await oracle.ask(['SELECT', String(db)])).toString(), '+OK\r\n');
      const ask = async (args: readonly string[]): Promise<Buffer> => {
        const reply = readWhole(harness.machine, args.map(toBuffer), harness.nowMs, db);
        assert(reply !== needsNewerStamp, 'Nothing in the stream comes due');
        return this.#compareReply(args, reply, `${what}, database ${db}`);
      };
      const names = parseNames(await ask(['KEYS', '*']));
      for (const name of names) {
        for (const command of ['TYPE', 'GET', 'PEXPIRETIME', ...reads]) await ask([command, name]);
      }
      if (db === 0) assert.notEqual(names.length, 0, 'The stream leaves keys');
    }
    await oracle.ask(['SELECT', '0']);
  }

  async #compareReply(args: readonly string[], reply: Reply, what: string): Promise<Buffer> {
    const { oracle } = this;
    const expected = await oracle.ask(args);
    const actual = encodeReply(reply, oracle.protocol);
    const name = (args[0] as string).toLowerCase();
    const message = `${what}: ${JSON.stringify(args)}`;
    const tolerance = clockTolerance[name];
    if (name === 'object' && args.length === 2 && args[1]?.toLowerCase() === 'help') {
      assert.equal(formOfHelp(actual), formOfHelp(expected), message);
    } else if (name === 'xinfo') {
      assert.equal(withoutProgress(actual), withoutProgress(expected), message);
    } else if (tolerance !== undefined) {
      assertNear(actual, expected, tolerance, message);
    } else if (name === 'keys' && expected[0] === 0x2a) {
      assert.deepEqual(parseNames(actual), parseNames(expected), message);
    } else if (name === 'scan' && expected[0] === 0x2a) {
      assert.deepEqual(parseSorted(actual), parseSorted(expected), message);
    } else if (!actual.equals(expected)) {
      const together = unordered[name];
      const encoding = await oracle.ask(['OBJECT', 'ENCODING', args[1] as string]);
      const isSmall =
        /listpack|intset/.test(encoding.toString()) && !/^s(union|inter|diff)/.test(name);
      if (together === undefined || isSmall) {
        assert.equal(actual.toString('latin1'), expected.toString('latin1'), message);
      } else {
        assert.deepEqual(sorted(actual, together), sorted(expected, together), message);
      }
    }
    return expected;
  }
}

/** Redis 7.0 miscounts these. newer-differential.test.ts compares them with Redis 8.8. */
function withoutProgress(reply: Buffer): string {
  return reply.toString('latin1').replace(/(?<=\n(?:entries-read|lag)\r\n)[^\r]+/g, '');
}

/** The text of HELP has words of its own in the form of Redis, which this leaves. */
function formOfHelp(reply: Buffer): string {
  const [size = '', title = ''] = reply.toString('latin1').split('\r\n', 2);
  return `${size[0]}${title.replace(/(?<=<subcommand>).*/, '')}`;
}

function assertNear(actual: Buffer, expected: Buffer, tolerance: bigint, message: string): void {
  const [ours, theirs] = [actual, expected].map((bytes) => {
    const text = bytes.toString('latin1');
    return /^:-?\d+\r\n$/.test(text) ? BigInt(text.slice(1, -2)) : text;
  });
  if (typeof ours === 'bigint' && typeof theirs === 'bigint' && ours >= 0n && theirs >= 0n) {
    const distance = ours > theirs ? ours - theirs : theirs - ours;
    assert(distance <= tolerance, `${message}: ${ours} and ${theirs}`);
  } else {
    // Errors, -1 and -2.
    assert.equal(ours, theirs, message);
  }
}

export function parse(bytes: Buffer): unknown {
  const replies: unknown[] = [];
  const parser = new RedisParser({
    returnReply: (reply: unknown) => replies.push(reply),
    returnError: (error: Error) => replies.push(error),
  });
  parser.execute(bytes);
  assert.equal(replies.length, 1, 'One whole reply');
  return replies[0];
}

function parseNames(bytes: Buffer): string[] {
  const names = parse(bytes);
  assert(Array.isArray(names));
  return names.sort();
}

function parseSorted(bytes: Buffer): unknown {
  const replies: unknown[] = [];
  const parser = new RedisParser({
    returnReply: (reply: unknown) => replies.push(reply),
    returnError: (error: Error) => replies.push(error),
    returnBuffers: true,
  });
  parser.execute(bytes);
  const [cursor, names] = replies[0] as [Buffer, Buffer[]];
  return [cursor.toString(), names.map((name) => name.toString('hex')).sort()];
}

/** Elements that belong together, in one order. Of HSCAN, the cursor stays in front. */
function sorted(bytes: Buffer, together: number): unknown {
  // The parser knows neither maps nor sets.
  const isMap = bytes[0] === 0x25;
  const line = bytes.indexOf('\r\n');
  const count = Number(bytes.toString('latin1', 1, line));
  const isSet = bytes[0] === 0x7e;
  const head = Buffer.from(`*${isMap ? 2 * count : count}`);
  const array = isMap || isSet ? Buffer.concat([head, bytes.subarray(line)]) : bytes;
  const replies = parse(array);
  if (!Array.isArray(replies)) return replies;
  const isScan = Array.isArray(replies[1]);
  const elements: unknown[] = isScan ? replies[1] : replies;
  const groups: string[] = [];
  for (let i = 0; i < elements.length; i += together) {
    groups.push(JSON.stringify(elements.slice(i, i + together)));
  }
  return [isScan ? replies[0] : undefined, groups.sort()];
}

/**
 * Where the reply that begins at `start` ends, in RESP2 or RESP3; infinity while it has not come.
 */
function endOfReply(bytes: Buffer, start: number): number {
  const lineEnd = bytes.indexOf('\r\n', start);
  if (lineEnd === -1) return Number.POSITIVE_INFINITY;
  const type = String.fromCharCode(bytes[start] as number);
  const count = Number(bytes.toString('latin1', start + 1, lineEnd));
  let end = lineEnd + 2;
  if ('$=!'.includes(type)) {
    end += count < 0 ? 0 : count + 2;
    return end <= bytes.length ? end : Number.POSITIVE_INFINITY;
  }
  if (!'*%~>'.includes(type)) return end;
  for (let i = type === '%' ? count * 2 : count; i > 0; i--) {
    if (end >= bytes.length) return Number.POSITIVE_INFINITY;
    end = endOfReply(bytes, end);
  }
  return end;
}

/** A redis-server of our own, and one connection to it. */
export class Oracle {
  readonly #server: ChildProcess;
  readonly #socket: net.Socket;
  /** The version of RESP, as agreed by the last `speak`. */
  protocol: 2 | 3 = 2;
  #received: Buffer[] = [];
  #resolve: ((bytes: Buffer) => void) | undefined;
  #reject: ((error: Error) => void) | undefined;

  static async start(redisServer = programOf('Redis 7')): Promise<Oracle> {
    const port = await freePort();
    const options = [
      '--port',
      port,
      '--bind',
      '127.0.0.1',
      '--save',
      '',
      '--appendonly',
      'no',
      '--enable-debug-command',
      'yes',
    ];
    const server = spawn(redisServer, options.map(String), { stdio: 'ignore' });
    try {
      return new Oracle(server, await connect(port, server));
    } catch (error) {
      server.kill();
      throw error;
    }
  }

  private constructor(server: ChildProcess, socket: net.Socket) {
    this.#server = server;
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#received.push(chunk);
      const bytes = Buffer.concat(this.#received);
      if (endOfReply(bytes, 0) === bytes.length) this.#resolve?.(bytes);
    });
    socket.on('close', () => this.#reject?.(new Error('Redis closed the connection')));
  }

  /** The bytes of the one reply to one command. */
  ask(args: readonly string[]): Promise<Buffer> {
    this.#received = [];
    const request: Buffer[] = [Buffer.from(`*${args.length}\r\n`)];
    for (const arg of args.map(toBuffer)) {
      request.push(Buffer.from(`$${arg.length}\r\n`), arg, Buffer.from('\r\n'));
    }
    return new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
      this.#socket.write(Buffer.concat(request));
    });
  }

  async speak(protocol: 2 | 3): Promise<void> {
    await this.ask(['HELLO', String(protocol)]);
    this.protocol = protocol;
  }

  async stop(): Promise<void> {
    this.#socket.destroy();
    if (this.#server.exitCode !== null) return;
    const exited = new Promise((resolve) => this.#server.once('exit', resolve));
    this.#server.kill();
    await exited;
  }
}

async function freePort(): Promise<number> {
  const probe = net.createServer();
  await new Promise<void>((resolve) => probe.listen(0, '127.0.0.1', resolve));
  const address = probe.address();
  assert(address !== null && typeof address === 'object');
  await new Promise((resolve) => probe.close(resolve));
  return address.port;
}

/** Tries until the server listens. */
async function connect(port: number, server: ChildProcess): Promise<net.Socket> {
  for (let attempt = 0; attempt < 200; attempt++) {
    assert.equal(server.exitCode, null, 'redis-server ended by itself');
    const socket = net.connect(port, '127.0.0.1');
    const isConnected = await new Promise<boolean>((resolve) => {
      socket.once('connect', () => resolve(true));
      socket.once('error', () => resolve(false));
    });
    if (isConnected) return socket.setNoDelay();
    socket.destroy();
    await sleep(50);
  }
  throw new Error(`redis-server does not listen on port ${port}`);
}
