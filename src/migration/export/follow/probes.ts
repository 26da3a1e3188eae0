// Finds out whether a Redis replica executes what it is sent. It does no I/O.
//
// A replica does not answer its master, and its offset also counts the commands that it has refused
// because they are renamed or disabled. But it discards a transaction that has such a command, and
// it answers REPLCONF GETACK inside a transaction with the offset of the MULTI. So the first use of
// each command is sent as a probe:
//
//   MULTI │ the command, or those of its transaction │ REPLCONF GETACK * … │ EXEC
//
// If the replica gets past a probe without these answers, it has lost the write.

import assert from 'node:assert/strict';
import { encodeReply } from '../../../../resp/internal.js';

interface Probe {
  /** The offsets of its first byte, of its MULTI, and of its end. */
  readonly start: number;
  readonly multiAt: number;
  readonly end: number;
  /** Commands, or `SELECT` with a number. */
  readonly names: readonly string[];
  answerCount: number;
}

/** A replica that waits for the rest of a transaction reports the same offset once a second. */
export const answersPerProbe = 64;

const encode = (...words: string[]): Buffer => encodeReply(words, 2);
export const getAck = encode('REPLCONF', 'GETACK', '*');
const multi = encode('MULTI');
const exec = encode('EXEC');
const probeEnd = Buffer.concat([...Array<Buffer>(answersPerProbe).fill(getAck), exec]);

export class Probes {
  /** What the replica has failed to execute, as a sentence. Its data differs from then on. */
  failure: string | undefined;
  readonly #scratchKey: string;
  /** Since the replica has connected: it may have restarted with other settings. */
  readonly #probed = new Set<string>();
  readonly #confirmed = new Set<string>();
  #pending: Probe[] = [];

  /** `scratchKey`: a name that no key has. */
  constructor(scratchKey: string) {
    this.#scratchKey = scratchKey;
  }

  /** The first bytes of the stream. Otherwise a write would be blamed if probes do not work. */
  begin(): Buffer {
    return this.#probe(0, ['MULTI', 'REPLCONF']);
  }

  /** Returns the bytes with probes. They are whole commands and transactions, due at `offset`. */
  insert(bytes: Buffer, offset: number): Buffer {
    if (this.failure !== undefined) return bytes;
    const pieces: Buffer[] = [];
    let copied = 0;
    let end = offset;
    const add = (piece: Buffer): void => {
      pieces.push(piece);
      end += piece.length;
    };
    const names: string[] = [];
    const databases: string[] = [];
    const reader = new CommandReader(bytes);
    while (reader.at < bytes.length) {
      const start = reader.at;
      reader.next();
      const isTransaction = reader.name === 'MULTI';
      if (!isTransaction) this.#note(reader, names, databases);
      else while (reader.next() !== 'EXEC') this.#note(reader, names, databases);
      if (names.length + databases.length === 0) continue;
      add(bytes.subarray(copied, start));
      copied = start;
      for (const db of databases.splice(0)) add(this.#probeDatabase(end, db));
      if (names.length === 0) continue;
      const commands = isTransaction
        ? bytes.subarray(start + multi.length, reader.at - exec.length)
        : bytes.subarray(start, reader.at);
      add(this.#probe(end, names.splice(0), { commands }));
      copied = reader.at;
    }
    return pieces.length === 0 ? bytes : Buffer.concat([...pieces, bytes.subarray(copied)]);
  }

  onAck(offset: number): void {
    const [probe] = this.#pending;
    if (probe === undefined) return;
    if (offset === probe.multiAt && ++probe.answerCount === answersPerProbe) {
      for (const name of probe.names) this.#confirmed.add(name);
      this.#pending.shift();
    } else if (offset >= probe.end) {
      const what = probe.names.length > 1 ? `one of ${probe.names.join(' ')}` : probe.names[0];
      this.failure = `it cannot execute ${what}`;
      this.#pending = [];
    }
  }

  /** False if the answers of a probe were lost with the link, or one has failed. */
  canResume(offset: number): boolean {
    const isInDoubt = ({ start, names }: Probe): boolean =>
      start < offset && names.some((name) => !this.#confirmed.has(name));
    return this.failure === undefined && !this.#pending.some(isInDoubt);
  }

  resume(offset: number): void {
    this.#pending = this.#pending.filter(({ start }) => start >= offset);
    for (const probe of this.#pending) probe.answerCount = 0;
    this.#probed.clear();
  }

  #note({ name, db }: CommandReader, names: string[], databases: string[]): void {
    if (this.#isNew(name)) names.push(name);
    if (name === 'SELECT' && db !== '0' && this.#isNew(`SELECT ${db}`)) databases.push(db);
  }

  #isNew(name: string): boolean {
    return this.#probed.size < this.#probed.add(name).size;
  }

  /**
   * A SELECT beyond the replica's `databases` fails without discarding a transaction. Then the
   * scratch key is written in database 0, where it is watched.
   */
  #probeDatabase(start: number, db: string): Buffer {
    const key = this.#scratchKey;
    const before = Buffer.concat([
      encode('SELECT', '0'),
      encode('WATCH', key),
      encode('SELECT', db),
      encode('SET', key, '', 'PX', '60000'),
      encode('DEL', key),
    ]);
    return this.#probe(start, [`SELECT ${db}`], { before });
  }

  #probe(start: number, names: string[], parts: { before?: Buffer; commands?: Buffer } = {}) {
    const { before = Buffer.alloc(0), commands = Buffer.alloc(0) } = parts;
    const bytes = Buffer.concat([before, multi, commands, probeEnd]);
    const [multiAt, end] = [start + before.length, start + bytes.length];
    this.#pending.push({ start, multiAt, end, names, answerCount: 0 });
    return bytes;
  }
}

/** Reads the names of well-formed commands in RESP, and skips their arguments. */
class CommandReader {
  at = 0;
  /** Of the last command, in upper case. */
  name = '';
  /** The argument of the last SELECT. */
  db = '0';
  readonly #bytes: Buffer;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** Returns the name. */
  next(): string {
    let count = this.#length() - 1;
    const length = this.#length();
    // Most commands repeat the one before, and then need no new string.
    if (!this.#isName(length)) this.name = this.#text(length).toUpperCase();
    this.at += length + 2;
    for (; count > 0; count--) {
      const wordLength = this.#length();
      if (this.name === 'SELECT') this.db = this.#text(wordLength);
      this.at += wordLength + 2;
    }
    return this.name;
  }

  #isName(length: number): boolean {
    if (length !== this.name.length) return false;
    for (let at = 0; at < length; at++) {
      if ((this.#bytes[this.at + at]! & ~0x20) !== this.name.charCodeAt(at)) return false;
    }
    return true;
  }

  #text(length: number): string {
    return this.#bytes.toString('latin1', this.at, this.at + length);
  }

  /** A line such as `*3` or `$5`. */
  #length(): number {
    const bytes = this.#bytes;
    let length = 0;
    let at = this.at + 1;
    for (; bytes[at]! >= 0x30; at++) length = 10 * length + bytes[at]! - 0x30;
    this.at = at + 2;
    assert(bytes[at] === 0x0d, 'Effects are whole commands and transactions');
    return length;
  }
}
