// An export, with replicas that are played by the test.

import assert from 'node:assert/strict';
import type { SlotRange, SnapshotSurvey } from '../../../../sqlite-sm/index.js';
import type { ClusterView, GroupRecord } from '../../../../src/cluster/index.js';
import { connectInProcess } from '../../../../src/link/in-process.js';
import { Exports } from '../../../../src/migration/export/index.js';
import type { Answer, Question } from '../../../../src/migration/export/messages.js';
import { PartChannel, silentPeriodsMax } from '../../../../src/migration/export/part-channel.js';
import { SimWorld } from '../../../faults/sim-world.js';

/** What a replica does when it is opened: it may refuse, or never say anything. */
type Behaviour = Partial<SnapshotSurvey> | 'refuses' | 'silent' | 'fails later' | 'knows no cuts';

const lower: SlotRange[] = [[0, 8191]];
const upper: SlotRange[] = [[8192, 16383]];
const all: SlotRange[] = [[0, 16383]];

function owning(slots: SlotRange[], counter = 0, handedOver: SlotRange[] = []): Behaviour {
  const outgoing = handedOver.length === 0 ? [] : [{ target: 2, number: 1, slots: handedOver }];
  return { at: { slots, moves: { incoming: [], outgoing, counter } } };
}

/** `plays`: for each group, what its replicas do, one after the other. The last one repeats. */
async function run(slotsOfGroups: SlotRange[][], plays: Behaviour[][]) {
  const world = new SimWorld(1);
  const timers = world.timersFor(() => true);
  const replicas = [1, 2].map((n) => ({ serverNumber: n, replicaId: `${n}`, role: 'voter' }));
  const groups = slotsOfGroups.map((slots, at) => ({ group: at + 1, slots, replicas }));
  const view = {
    map: { groups },
    group: (group: number) => groups[group - 1] as unknown as GroupRecord,
    slotsOf: (group: number) => slotsOfGroups[group - 1]!,
    leaderOf: () => undefined,
    healthOf: () => 'online',
  } as unknown as ClusterView;
  const selections: unknown[] = [];
  let openCount = 0;
  const exports = new Exports({
    serverNumber: 1,
    view,
    timers,
    nowMs: () => 0,
    onEvent: () => {},
    monotonicMs: () => world.nowMs,
    connect(group, _to, done) {
      const play = plays[group - 1]!;
      const behaviour = play.length > 1 ? play.shift()! : play[0]!;
      const [asking, serving] = connectInProcess((callback) => timers.atTurnEnd(callback));
      if (behaviour === 'silent') return done(undefined, asking);
      const failed = { kind: 'failed', reason: 'it has no room' } as const;
      const counts = { keys: 1, databaseMax: 0, untimedFields: 0, untimedHashes: 0 };
      const channel: PartChannel<Answer, Question> = new PartChannel(serving, timers, {
        onReceived(received) {
          const question = received as Question;
          if (question.kind === 'select') {
            selections.push([group, question.selection]);
            channel.send(behaviour === 'fails later' ? failed : { kind: 'end', counts });
          } else if (question.kind === 'open' && behaviour === 'refuses') channel.send(failed);
          else if (question.kind === 'open') {
            const usual = { at: { slots: slotsOfGroups[group - 1]! }, version: 6, libraries: [] };
            const survey = typeof behaviour === 'string' ? usual : { ...usual, ...behaviour };
            const isOfCut = question.cut !== undefined && behaviour !== 'knows no cuts';
            channel.send({ kind: 'survey', survey, ...(isOfCut && { isOfCut }) });
          }
        },
        onClose() {
          openCount -= 1;
        },
      });
      openCount += 1;
      channel.start();
      done(undefined, asking);
    },
  });
  const request = { group: undefined, format: 'redis-7.2', isOnlyLibraries: false } as const;
  let outcome: Awaited<ReturnType<Exports['run']>> | Error | undefined;
  exports
    .run({ ...request, user: '', address: '' }, async () => {}, new AbortController().signal)
    .catch((error: Error) => error)
    .then((result) => {
      outcome = result;
    });
  await new Promise(setImmediate);
  assert(await world.runWithPromises(600_000, () => outcome !== undefined));
  const tookMs = world.nowMs;
  world.run(10);
  assert.equal(openCount, 0, 'all snapshots are released');
  return { outcome: outcome!, selections, tookMs };
}

function taking(group: number, slots: SlotRange[], ...libraries: string[]): unknown {
  return [group, { slots, libraries }];
}

describe('An export', () => {
  it('takes slots that two snapshots have from the group that got them last', async () => {
    const { selections } = await run([lower, upper], [[owning(all, 5)], [owning(upper, 9)]]);
    assert.deepEqual(selections, [taking(1, lower), taking(2, upper)]);
  });

  it('asks again for slots that are in no snapshot', async () => {
    const plays = [[owning(lower)], [owning([]), owning(upper)]];
    assert.deepEqual((await run([lower, upper], plays)).selections, [
      taking(1, lower),
      taking(2, upper),
    ]);
  });

  it('asks a group to which slots were handed over, although the map gives it none', async () => {
    const plays = [[owning(lower, 5, upper)], [owning(upper, 9)]];
    assert.deepEqual((await run([all, []], plays)).selections, [
      taking(1, lower),
      taking(2, upper),
    ]);
  });

  it('fails rather than lack slots', async () => {
    const { outcome, selections } = await run([lower, upper], [[owning(lower)], [owning([])]]);
    assert.match(String(outcome), /some hash slots are in no group/);
    assert.deepEqual(selections, []);
  });

  it('goes to the next replica when one refuses or is silent', async () => {
    const { selections, tookMs } = await run([all], [['refuses', 'refuses', 'silent', {}]]);
    assert.deepEqual(selections, [taking(1, all)]);
    assert(tookMs >= silentPeriodsMax * 1000);
  });

  it('warns when the snapshots are of no cut', async () => {
    const ofOldServers = [[{}], ['knows no cuts' as const]];
    const whileSlotsArrive = [[owning(all, 5)], [owning(upper, 9)]];
    for (const plays of [ofOldServers, whileSlotsArrive]) {
      const { outcome } = await run([lower, upper], plays);
      assert(!(outcome instanceof Error));
      assert.match(outcome.warnings.join(), /transactions over several groups may be incomplete/);
    }
  });

  it('says why no replica of a group helps', async () => {
    const { outcome } = await run([lower, upper], [[{}], ['refuses']]);
    assert.match(String(outcome), /no replica of group 2 .*server 1: it has no room; server 2: it/);
  });

  it('fails when a replica does while it is read', async () => {
    const { outcome } = await run([lower, upper], [['fails later'], [{}]]);
    assert.match(String(outcome), /group 1 at server 1: it has no room/);
  });

  it('has each library and each function once, and says which are left out', async () => {
    const library = (name: string, digest: string, ...functions: string[]) => {
      return { name, digest, functions };
    };
    const same = library('same', '1', 'f');
    const first = [same, library('differs', '2', 'g')];
    const second = [same, library('differs', '3'), library('rival', '4', 'g'), library('own', '5')];
    const plays = [[{ libraries: first }], [{ libraries: second }]];
    const { outcome, selections } = await run([lower, upper], plays);
    assert.deepEqual(selections, [taking(1, lower, 'same', 'differs'), taking(2, upper, 'own')]);
    assert(!(outcome instanceof Error));
    assert.equal(outcome.version, 10);
    assert.deepEqual(outcome.warnings, [
      'the library differs of group 2 is left out: group 1 has another one of this name',
      'the library rival of group 2 is left out: group 1 has the function g in another library',
    ]);
  });
});
