// A state machine with its search engine, whose turns and clock the test advances by hand.

import assert from 'node:assert/strict';
import { isBulks, isErrorReply, type Reply } from '../../../resp/index.js';
import { finish } from '../../../sqlite-sm/base/work.js';
import {
  applyVersionMax,
  type CatalogChange,
  changeCatalogArgs,
  type MachineOptions,
  packSearchRequest,
  parseCall,
  raiseVersionArgs,
  readQueryAnswer,
  type SearchEngine,
  type SearchEngineOptions,
} from '../../../sqlite-sm/index.js';
import { seededRandom } from '../../faults/seeded-random.js';
import {
  type Argument,
  MachineHarness,
  type ShownReply,
  show,
  toBuffer,
} from '../machine-fixture.js';
import { decoded } from './decoded.js';
import { MemorySegments } from './memory-segments.js';
import { definitionOf } from './query-fixture.js';

export interface Asked {
  /** Undefined until it is answered. */
  reply: ShownReply | undefined;
  isClosed: boolean;
}

export class EngineHarness extends MachineHarness {
  engine!: SearchEngine;
  isLeader = true;
  monotonicMs = 0;
  readonly files = new MemorySegments((callback) => this.#turnEnds.push(callback));
  readonly #options: Partial<SearchEngineOptions>;
  readonly #ofMachine: Partial<MachineOptions>;
  readonly #random = seededRandom(1);
  readonly #timers = new Set<{ readonly dueMs: number; readonly callback: () => void }>();
  #turnEnds: (() => void)[] = [];
  #count = 0;

  constructor(
    options: Partial<SearchEngineOptions> = {},
    ofMachine: Partial<MachineOptions> = {},
    applyVersion = applyVersionMax,
  ) {
    super(ofMachine);
    this.#options = options;
    this.#ofMachine = ofMachine;
    assert.equal(this.run(...raiseVersionArgs(applyVersion)), applyVersion);
    this.#openEngine();
  }

  /** As a restart does. The saved segments stay. */
  restart(): void {
    this.engine.stop();
    this.#turnEnds = [];
    this.reopen(this.#ofMachine);
    this.#openEngine();
  }

  close(): void {
    this.engine.stop();
    this.machine.close();
  }

  override runPayload(payload: Buffer): ShownReply[] {
    const replies = super.runPayload(payload);
    this.engine?.onProgress();
    return replies;
  }

  change(change: CatalogChange, db = 0): ShownReply {
    return this.runIn(db, ...changeCatalogArgs(change));
  }

  /** `args`: those of FT.CREATE behind the name, which is also the id. */
  create(name: string, args: string | readonly string[], db = 0): void {
    const definition = JSON.stringify(definitionOf(args));
    assert.equal(this.change({ kind: 'create', id: name, name, definition }, db), '+OK');
  }

  /** Returns false if nothing was left to do. */
  turn(): boolean {
    const callbacks = this.#turnEnds.splice(0);
    for (const callback of callbacks) callback();
    return callbacks.length > 0;
  }

  settle(): void {
    for (let turns = 0; this.turn(); turns++) assert(turns < 50_000, 'The work never ends');
  }

  advance(ms: number): void {
    this.monotonicMs += ms;
    for (const timer of [...this.#timers]) {
      if (timer.dueMs <= this.monotonicMs && this.#timers.delete(timer)) timer.callback();
    }
  }

  /** Begins a command that reads an index, as a coordinator with only this group would. */
  ask(given: readonly Argument[], { db = 0, clockMs = 0, timeoutMs = 30_000 } = {}): Asked {
    const args = given.map(toBuffer);
    const call = parseCall(args, 1);
    const calls = [{ db, argumentCount: args.length, isAlone: true }];
    const token = String(++this.#count);
    const request = packSearchRequest(
      { kind: 'query', token, timeoutMs, dialect: 1, applyVersionMax, calls },
      args,
    );
    const asked: Asked = { reply: undefined, isClosed: false };
    this.engine.serve(request, clockMs, asked, (answer) => {
      if (answer === undefined) asked.reply = 'needs a newer stamp';
      else if (isErrorReply(answer)) asked.reply = show(answer);
      else {
        const { part } = readQueryAnswer(answer).results[0]!;
        const reply = isErrorReply(part) ? part : (finish(call.merge([part], 2, () => 0)) as Reply);
        const isEncoded = isBulks(reply) || given[0] === 'FT.HYBRID' || given[0] === 'FT.PROFILE';
        asked.reply = show(isEncoded && !isErrorReply(reply) ? decoded(reply) : reply);
      }
    });
    return asked;
  }

  /** As `ask`, to its end. */
  query(...args: Argument[]): ShownReply {
    const asked = this.ask(args);
    while (asked.reply === undefined) assert(this.turn(), 'The query waits for nothing');
    return asked.reply;
  }

  /** The keys that a query finds, in their order. */
  keysOf(index: string, query: string, ...options: string[]): ShownReply {
    const reply = this.query('FT.SEARCH', index, query, 'NOCONTENT', 'DIALECT', '2', ...options);
    return Array.isArray(reply) ? reply.slice(1) : reply;
  }

  #openEngine(): void {
    this.engine = this.machine.openSearch({
      timers: {
        atTurnEnd: (callback) => void this.#turnEnds.push(callback),
        after: (ms, callback) => {
          const timer = { dueMs: this.monotonicMs + ms, callback };
          this.#timers.add(timer);
          return () => void this.#timers.delete(timer);
        },
      },
      monotonicMs: () => this.monotonicMs,
      yieldsMax: 1000,
      files: this.files,
      random: this.#random,
      isLeader: () => this.isLeader,
      isRecovering: () => false,
      propose: (db, args, done) => {
        this.#turnEnds.push(() => {
          this.runIn(db, ...args);
          done();
        });
      },
      onSpace: () => {},
      onFailure: (error) => assert.ifError(error),
      onFatal: (error) => assert.ifError(error),
      ...this.#options,
    });
    this.engine.onProgress();
  }
}
