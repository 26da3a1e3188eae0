// An import takes whatever its source has accepted. So each form of a write that Redis 7.0, Redis 8.8
// or Valkey 9.1 accepts must work in Holt: from a client, in an import, and at a Redis replica.

import assert from 'node:assert/strict';
import net from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { encodeReply, isErrorReply, type Reply } from '../../resp/index.js';
import { scratchReplica } from '../../sqlite-sm/apply/scratch-replica.js';
import {
  commandKeys,
  EffectLog,
  findCommand,
  type RdbFormat,
  raiseVersionArgs,
  takeSlotsArgs,
  versionOfCommand,
} from '../../sqlite-sm/index.js';
import { translate } from '../../src/migration/import/follow/translation.js';
import {
  encodeBatch,
  MachineHarness,
  makeDirectory,
  toBuffer,
} from '../sqlite-sm/machine-fixture.js';
import { scopeOf } from '../src/migration/import/follow/fixture.js';
import { eventually } from './eventually.js';
import { type Family, families, formsOf, startMs, timeStepMs } from './option-orders/forms.js';
import { type OracleName, RedisOracle } from './redis-oracle.js';
import { AnswerDecoder, plain, type RespConnection } from './resp-connection.js';

const formats: Partial<Record<OracleName, RdbFormat>> = {
  'Redis 7': 'redis-7.2',
  'Redis 8.8': 'redis-8.8',
  'Valkey 9.1': 'valkey-9',
};
const releasedVersion = 12;
const pipelineLength = 2000;

type Words = Buffer[];

interface Case {
  readonly title: string;
  readonly template: string;
  readonly setup: readonly Words[];
  readonly form: Words;
  readonly reads: readonly Words[];
}

interface Outcome {
  readonly reply: unknown;
  readonly state: unknown;
}

interface OwnOutcome extends Outcome {
  /** The commands for a Redis replica, and those among them that the form has caused. */
  readonly effects: readonly Words[];
  readonly ofForm: readonly Words[];
}

const wordsOf = (line: string): Words => line.split(' ').map(toBuffer);
const keys = ['k', 'd', 'e'];
const clear = wordsOf(`DEL ${keys.join(' ')}`);
const isError = (reply: unknown): boolean => typeof reply === 'string' && /^-[A-Z]/.test(reply);
const decoded = (bytes: Buffer): unknown[] => new AnswerDecoder().feed(bytes).map(plain);
const shown = (reply: Reply): unknown => decoded(encodeReply(reply, 2))[0];

function keysOf(args: Words): string[] {
  const command = findCommand(args[0]!);
  return command === undefined ? [] : commandKeys(command, args).map(String);
}

function casesOf({ setups, reads, templates }: Family): Case[] {
  const readWords = reads.map(wordsOf);
  const forms = templates.flatMap((template) =>
    formsOf(template).map((line) => ({ template, line, form: wordsOf(line) })),
  );
  return setups.flatMap((lines, at) => {
    const setup = [clear, ...lines.map(wordsOf)];
    return forms.map(({ template, line, form }) => ({
      title: `${line} (setup ${at})`,
      template,
      setup,
      form,
      reads: readWords,
    }));
  });
}

/** Rounds points in time, and the idle times in the rows of XPENDING and XREADGROUP CLAIM. */
function coarse(reply: unknown): unknown {
  if (typeof reply === 'number' && reply > 1e12) return `+${steps(reply - startMs)}`;
  if (!Array.isArray(reply)) return reply;
  const hasIdleTime = reply.length === 4 && /^\d+-\d+$/.test(String(reply[0]));
  return reply.map((it, at) => (hasIdleTime && at === 2 && it >= 0 ? steps(it) : coarse(it)));
}

const steps = (milliseconds: number): number => Math.round(milliseconds / timeStepMs);

function outcomeOf({ reads }: Case, replies: readonly unknown[]): Outcome {
  const state = replies.slice(-reads.length).map(coarse);
  return { reply: coarse(replies.at(-reads.length - 1)), state };
}

/** A real server, and the commands that it replicates. */
class Source {
  readonly name: OracleName;
  readonly #client: RespConnection;
  readonly #link: net.Socket;
  #received: Buffer[] = [];

  constructor(name: OracleName, { port }: RedisOracle, client: RespConnection) {
    this.name = name;
    this.#client = client;
    this.#link = net.connect(port, '127.0.0.1');
    this.#link.on('data', (chunk: Buffer) => this.#received.push(chunk));
    this.#link.write('SYNC\r\n');
  }

  close(): void {
    this.#link.destroy();
    this.#client.close();
  }

  /** Runs each list of commands. */
  async run(lists: readonly (readonly Words[])[]): Promise<unknown[][]> {
    const commands = lists.flat();
    const replies: unknown[] = [];
    for (let at = 0; at < commands.length; at += pipelineLength) {
      replies.push(...(await this.#client.pipeline(commands.slice(at, at + pipelineLength))));
    }
    let end = 0;
    return lists.map(({ length }) => {
      end += length;
      return replies.slice(end - length, end);
    });
  }

  /** The commands that were replicated since the last call. */
  async takeStream(): Promise<Words[]> {
    const mark = `mark-${process.hrtime.bigint()}`;
    await eventually('the replication stream is complete', async () => {
      await this.#client.call('PUBLISH', 'end', mark);
      return Buffer.concat(this.#received.slice(-2)).includes(`${mark}\r\n`) || undefined;
    });
    const bytes = Buffer.concat(this.#received.splice(0));
    const start = bytes.indexOf('*3\r\n$7\r\nPUBLISH\r\n');
    return new AnswerDecoder().feed(bytes.subarray(start)) as Words[];
  }
}

/** A state machine, and the commands that it sends to a Redis replica. */
class Holt {
  readonly #harness = new MachineHarness();
  readonly #log: EffectLog | undefined;

  constructor(format: RdbFormat | undefined) {
    const harness = this.#harness;
    harness.nowMs = startMs;
    if (format === undefined) harness.run(...raiseVersionArgs(releasedVersion));
    else harness.raiseVersion();
    harness.run(...takeSlotsArgs([[0, 16383]]));
    if (format === undefined) return;
    const events = { onEntry() {}, onLoss() {}, onFailure: assert.fail };
    this.#log = new EffectLog({ format, hasAllDatabases: false }, events);
    harness.machine.propagateTo(this.#log);
  }

  close(): void {
    this.#harness.machine.close();
  }

  run(each: Case): OwnOutcome {
    this.#apply(each.setup);
    const ofSetup = this.#takeEffects();
    const replies = this.#apply([each.form]);
    const ofForm = this.#takeEffects();
    replies.push(...this.#apply(each.reads));
    this.#takeEffects();
    return { ...outcomeOf(each, replies.map(shown)), effects: [...ofSetup, ...ofForm], ofForm };
  }

  #apply(commands: readonly Words[]): Reply[] {
    const replies: Reply[] = [];
    const sink = { reply: (_: number, reply: Reply) => replies.push(reply) };
    this.#harness.machine.apply(this.#harness.entry(encodeBatch(commands)), sink);
    return replies;
  }

  #takeEffects(): Words[] {
    return this.#log ? (new AnswerDecoder().feed(this.#log.take().bytes) as Words[]) : [];
  }
}

describe('Options of write commands in any order', function () {
  this.timeout(300_000);

  const oracles: RedisOracle[] = [];
  const sources: Source[] = [];
  let problems: string[];

  before(async () => {
    for (const name of Object.keys(formats) as OracleName[]) {
      const options = ['--dir', makeDirectory(), '--repl-diskless-sync-delay', '0'];
      const oracle = await RedisOracle.start(options, name);
      oracles.push(oracle);
      sources.push(new Source(name, oracle, await oracle.connect()));
    }
    for (const source of sources) await source.takeStream();
  });
  after(async () => {
    for (const source of sources) source.close();
    for (const oracle of oracles) await oracle.stop();
  });

  function expect(title: string, what: string, found: unknown, ...right: unknown[]): void {
    if (right.some((each) => isDeepStrictEqual(found, each))) return;
    problems.push(`${title}: ${what} ${JSON.stringify(found)}, not ${JSON.stringify(right)}`);
  }

  /** Returns the outcomes of the cases that the source accepts. */
  async function runAt(source: Source, cases: readonly Case[]): Promise<Map<Case, Outcome>> {
    const [begin, end] = [wordsOf('PUBLISH case begin'), wordsOf('PUBLISH case end')];
    // Redis 7.0 stores a key whose time has passed, and deletes it at the next use.
    const use = wordsOf('EXISTS k d');
    const replies = await source.run(
      cases.map(({ setup, form, reads }) => [begin, ...setup, form, use, end, ...reads]),
    );
    const accepted = new Map<Case, Outcome>();
    for (const [at, each] of cases.entries()) {
      const outcome = outcomeOf(each, replies[at]!.toSpliced(each.setup.length + 2, 2));
      if (!isError(outcome.reply)) accepted.set(each, outcome);
    }
    return accepted;
  }

  async function checkImport(source: Source, cases: readonly Case[], accepted: Map<Case, Outcome>) {
    const run = scratchReplica(Math.random, startMs);
    const scope = scopeOf();
    let at = -1;
    let isChecked = false;
    for (const args of await source.takeStream()) {
      const [name, channel, text] = args.slice(0, 3).map(String);
      if (name === 'PUBLISH' && channel === 'case') {
        if (text === 'begin') at += 1;
        const each = cases[at]!;
        if (isChecked) {
          const state = each.reads.map((read) => coarse(shown(run(0, read))));
          expect(each.title, `imported from ${source.name}:`, state, accepted.get(each)!.state);
        }
        isChecked = text === 'begin' && accepted.has(each);
        if (isChecked) run(0, clear);
      } else if (isChecked && !/^(?:select|multi|exec)$/i.test(name!)) {
        for (const call of translate(scope, 0, args, () => startMs)) {
          const reply = run(call.db, call.args);
          if (isErrorReply(reply)) expect(cases[at]!.title, `importing ${args}:`, reply.text);
        }
      }
    }
    assert.equal(at, cases.length - 1);
  }

  /** Returns Holt's outcomes. A replica has to store only what it could do by itself. */
  async function checkReplica(source: Source, cases: readonly Case[], known: Map<Case, Outcome>) {
    const holt = new Holt(formats[source.name]);
    const outcomes = cases.map((each) => holt.run(each));
    holt.close();
    const replies = await source.run(
      cases.map(({ reads }, at) => [clear, ...outcomes[at]!.effects, ...reads]),
    );
    for (const [at, each] of cases.entries()) {
      const refusals = replies[at]!.slice(0, -each.reads.length).filter(isError);
      expect(each.title, `${source.name} as a replica replies`, refusals, []);
      if (!known.has(each) && source.name !== 'Redis 8.8') continue;
      const { state } = outcomeOf(each, replies[at]!);
      expect(each.title, `${source.name} as a replica has`, state, outcomes[at]!.state);
    }
    await source.takeStream();
    return outcomes;
  }

  /** What the frontend concludes from the arguments alone. */
  function checkRow(each: Case, ours: OwnOutcome, released: Holt): void {
    const { title, form } = each;
    const command = findCommand(form[0]!)!;
    if (command.replyAtCommit?.(form)) expect(title, 'answered at commit:', ours.reply, 'OK');
    const named = keysOf(form);
    const others = named.filter((key) => !keys.includes(key));
    expect(title, 'options that are taken for keys:', others, []);
    const changed = ours.ofForm.flatMap(keysOf).filter((key) => !named.includes(key));
    expect(title, 'changed keys that it does not name:', changed, []);
    const isNewer = versionOfCommand(command, 0, form) > releasedVersion;
    expect(title, 'the version before refuses it:', isError(released.run(each).reply), isNewer);
  }

  it('an import takes an index of LSET that its source has cut to 32 bits', async () => {
    problems = [];
    const cases = casesOf({
      setups: [['RPUSH k a b c']],
      reads: ['LRANGE k 0 -1'],
      templates: ['LSET k {1: -2 | 4294967297 | 9223372036854775807 | -9223372036854775808} x'],
    });
    for (const source of sources) await checkImport(source, cases, await runAt(source, cases));
    assert.deepEqual(problems, []);
  });

  for (const [name, family] of Object.entries(families)) {
    it(name, async () => {
      problems = [];
      const all = casesOf(family);
      const accepted: Map<Case, Outcome>[] = [];
      for (const source of sources) {
        const outcomes = await runAt(source, all);
        await checkImport(source, all, outcomes);
        accepted.push(outcomes);
      }
      const cases = all.filter((each) => accepted.some((outcomes) => outcomes.has(each)));
      for (const template of family.templates) {
        const isTried = cases.some((each) => each.template === template);
        assert(isTried, `No server accepts any form of ${template}`);
      }
      let ours: OwnOutcome[] = [];
      for (const [at, source] of sources.entries()) {
        ours = await checkReplica(source, cases, accepted[at]!);
      }
      const released = new Holt(undefined);
      for (const [at, each] of cases.entries()) {
        const right = accepted.flatMap((outcomes) => outcomes.get(each) ?? []);
        const { reply, state } = ours[at]!;
        expect(each.title, 'Holt gives', { reply, state }, ...right);
        checkRow(each, ours[at]!, released);
      }
      released.close();
      assert.equal(problems.length, 0, problems.slice(0, 10).join('\n'));
    });
  }
});
