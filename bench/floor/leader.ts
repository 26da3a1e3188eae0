// The leader of the floor. One entry and one question are in flight at a time.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { crc32 } from 'node:zlib';
import {
  answer,
  append,
  headBytes,
  key,
  message,
  nextBegin,
  question,
  ring,
  secure,
  type WriteLog,
} from './log.js';
import { answerGets, applySets, parse } from './values.js';

/** Pairs of a socket and what it waits for, without an object for each. */
type Waiting<Item> = (net.Socket | Item)[];

interface Entry {
  readonly begin: number;
  readonly filled: number;
  readonly number: number;
  readonly writers: Waiting<number>;
  isHere: boolean;
  isThere: boolean;
}

const okays = Array.from({ length: 1025 }, (_, count) => Buffer.from('+OK\r\n'.repeat(count)));
/** The first letter of the first command in a chunk. */
const letterAt = 8;
const [letterC, letterS] = [67, 83];

async function startFollower(port: number, replica: number): Promise<net.Socket> {
  await once(fork(process.argv[1]!, [...process.argv.slice(2), `${replica}`]), 'message');
  const socket = tls.connect({
    port: port + replica,
    host: '127.0.0.1',
    ...secure,
    pskCallback: () => ({ psk: key, identity: 'floor' }),
    checkServerIdentity: () => undefined,
  });
  await once(socket, 'secureConnect');
  return socket.setNoDelay(true);
}

export async function lead(port: number, writeLog: WriteLog): Promise<void> {
  const peers = [await startFollower(port, 1), await startFollower(port, 2)];
  const out = Buffer.allocUnsafeSlow(8 << 20);
  let [begin, filled, number, isTurnDue] = [0, headBytes, 0, false];
  let writers: Waiting<number> = [];
  let readers: Waiting<Buffer> = [];
  let underWay: Entry | undefined;
  let asked: Waiting<Buffer> | undefined;

  function schedule(): void {
    if (!isTurnDue) setImmediate(turn);
    isTurnDue = true;
  }

  function turn(): void {
    isTurnDue = false;
    if (asked === undefined && readers.length > 0) {
      [asked, readers] = [readers, []];
      peers[0]!.write(message(question, 0));
    }
    if (underWay !== undefined || writers.length === 0) return;
    number += 1;
    const entry = { begin, filled, writers, number, isHere: false, isThere: false };
    underWay = entry;
    ring.writeInt32LE(filled, begin);
    ring.writeInt32LE(append, begin + 4);
    ring.writeInt32LE(number, begin + 8);
    ring.writeUInt32LE(crc32(ring.subarray(begin + headBytes, begin + filled)), begin + 12);
    for (const peer of peers) peer.write(ring.subarray(begin, begin + filled));
    [begin, filled, writers] = [nextBegin(begin, filled), headBytes, []];
    writeLog(entry.begin, entry.filled, () => {
      entry.isHere = true;
      onStored(entry);
    });
  }

  function onStored(entry: Entry): void {
    if (entry !== underWay || !entry.isHere || !entry.isThere) return;
    underWay = undefined;
    for (let i = 0; i < entry.writers.length; i += 2) {
      (entry.writers[i] as net.Socket).write(okays[entry.writers[i + 1] as number]!);
    }
    applySets(ring, entry.begin + headBytes, entry.begin + entry.filled);
    schedule();
  }

  function onAnswer(waiting: Waiting<Buffer>): void {
    for (let i = 0; i < waiting.length; i += 2) {
      const length = answerGets(waiting[i + 1] as Buffer, out);
      // On loopback the kernel takes it at once, so `out` can be used again.
      (waiting[i] as net.Socket).write(out.subarray(0, length));
    }
    asked = undefined;
    schedule();
  }

  function onPeerBytes(chunk: Buffer): void {
    for (let at = 0; at < chunk.length; at += headBytes) {
      if (chunk.readInt32LE(at + 4) === answer) onAnswer(asked!);
      else if (chunk.readInt32LE(at + 8) === underWay?.number) {
        underWay.isThere = true;
        onStored(underWay);
      }
    }
  }

  function onClient(socket: net.Socket): void {
    let rest: Buffer | undefined;
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      // redis-benchmark begins with two CONFIG GET.
      if (chunk[letterAt] === letterC && rest === undefined) {
        return void socket.write('-ERR only SET and GET\r\n'.repeat(2));
      }
      const bytes = rest === undefined ? chunk : Buffer.concat([rest, chunk]);
      let [end, count] = [0, 0];
      for (; end < bytes.length; count += 1) {
        const next = parse(bytes, end, bytes.length);
        if (next < 0) break;
        end = next;
      }
      rest = end < bytes.length ? bytes.subarray(end) : undefined;
      if (count === 0) return;
      // A pipeline has only SETs or only GETs.
      if (bytes[letterAt] === letterS) {
        filled += bytes.copy(ring, begin + filled, 0, end);
        writers.push(socket, count);
      } else readers.push(socket, bytes.subarray(0, end));
      schedule();
    });
  }

  for (const peer of peers) peer.on('data', onPeerBytes);
  const server = net.createServer({ noDelay: true }, onClient);
  server.listen(port, '127.0.0.1', () => console.log('ready'));
}
