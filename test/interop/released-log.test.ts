// A log with commands of all types gives the same replies, prices and state in this build as in the
// release that wrote it.

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { findCommand, type MachineEntry, raiseVersionArgs } from '../../sqlite-sm/index.js';
import { seedsToRun } from '../faults/seeded-random.js';
import { type Build, loadBuild } from '../released/machine-under-test.js';
import { releasedBuild } from '../released/released-build.js';
import {
  type Argument,
  encodeBatch,
  encodeTransactionRecord,
  machineDefaults,
  makeDirectory,
  removeDirectories,
  SeededRandom,
  toBuffer,
} from '../sqlite-sm/machine-fixture.js';
import { samplesOfTypes } from '../sqlite-sm/types/samples.js';

const failingScript = ['EVAL', "redis.pcall(unpack(ARGV)) error('undone')", '0'];

function randomLog(seed: number, applyVersion: number): MachineEntry[] {
  const random = new SeededRandom(seed);
  const sources = samplesOfTypes.map(({ commandsOf }) => commandsOf());
  const command = (): Argument[] => {
    const type = random.below(sources.length);
    const [key, other] = [0, 1].map(() => `${type}:${random.below(3)}`) as [string, string];
    const generic = [
      ['COPY', key, other, 'REPLACE'],
      ['RENAME', key, other],
      ['DUMP', key],
      ['SORT', key, 'ALPHA'],
    ];
    const args = random.below(12) === 0 ? random.pick(generic) : sources[type]!(random, key);
    const { applyVersion: needed = 1, isLocal } = findCommand(toBuffer(args[0]!))!;
    return needed <= applyVersion && !isLocal ? args : command();
  };
  const record = (): Buffer =>
    random.pick([
      () => encodeBatch([command()]),
      () => encodeTransactionRecord([command(), command()].map((each) => encodeBatch([each]))),
      () => encodeBatch([[...failingScript, ...command()]]),
    ])();
  const payloads = [
    encodeBatch([raiseVersionArgs(applyVersion)]),
    ...Array.from({ length: 600 }, () => Buffer.concat(Array.from({ length: 6 }, record))),
  ];
  return payloads.map((payload, at) => ({
    index: at + 1,
    term: 1,
    stamp: 1e6 + 300 * at,
    kind: 'command',
    payload,
  }));
}

/** What can be seen of each entry, and the digest of the state at the end. */
function replay({ sqliteSm, resp }: Build, log: readonly MachineEntry[]): string[] {
  const machine = sqliteSm.SqliteStateMachine.open(machineDefaults(makeDirectory()));
  const facts = log.map((entry) => {
    const seen: unknown[] = [];
    machine.begin(entry, {
      reply: (_, reply) => seen.push(resp.encodeReply(reply, 3).toString('latin1')),
    });
    machine.goOn((steps) => seen.push(steps) < 0);
    return seen.join();
  });
  facts.push(machine.audit.digest());
  machine.close();
  return facts;
}

for (const release of ['0.11.0', '0.12.2', '0.14.3', '0.15.0', '0.17.0'] as const) {
  describe(`A log of release ${release}`, () => {
    let released: Build;
    let present: Build;

    before(async () => {
      released = await loadBuild(release, releasedBuild(release));
      present = await loadBuild('this build', fileURLToPath(new URL('../..', import.meta.url)));
    });
    afterEach(removeDirectories);

    for (const seed of seedsToRun(2)) {
      it(`has the same replies, prices and digest (seed ${seed})`, () => {
        const log = randomLog(seed, released.sqliteSm.applyVersionMax);
        const [expected, actual] = [replay(released, log), replay(present, log)];
        for (const [at, fact] of expected.entries())
          assert.equal(actual[at], fact, `entry ${at + 1}`);
      });
    }
  });
}
