import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { levelThreads, type ThreadGroups } from '../../../src/metadata/thread-leaders.js';

const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const dealt = (groups: number[], count: number): number[][] =>
  upTo(count).map((thread) => groups.filter((_, at) => at % count === thread));
const shuffled = (numbers: number[], seed: string): number[] => {
  const rank = (each: number) =>
    createHash('sha1').update(`${seed} ${each}`).digest().readInt32BE();
  return numbers.toSorted((one, other) => rank(one) - rank(other));
};

/** `leaders` has the server of each group, and is changed until nothing more is planned. */
function settle(leaders: number[], threads: ThreadGroups[], targets = upTo(threads.length)) {
  const ledBy = (server: number) => upTo(leaders.length).filter((at) => leaders[at] === server);
  const serverLoads = () => threads.map((_, server) => ledBy(server).length).sort();
  const before = serverLoads();
  for (let plans = 0; plans <= leaders.length; plans++) {
    const loads = new Map(threads.map((_, at) => [at, ledBy(at).map((group) => ({ group }))]));
    const moves = levelThreads(
      loads,
      () => targets,
      (server) => threads[server]!,
      4,
    );
    if (moves.length === 0) {
      return threads.map((own, server) =>
        own.map((groups) => groups.filter((group) => leaders[group] === server).length),
      );
    }
    assert.equal(new Set(moves.map(({ item }) => item)).size, moves.length);
    for (const { item, target } of moves) leaders[item.group] = target;
    assert.deepEqual(serverLoads(), before);
  }
  assert.fail('the plans do not end');
}

describe('metadata: leaders on threads', () => {
  it('are spread evenly where servers place their replicas alike', () => {
    for (let count = 2; count <= 40; count++) {
      for (const threadCount of [2, 3, 4, 6]) {
        const groups = upTo(count);
        const leaders = shuffled(groups, `${threadCount}`).map((each) => each % 3);
        for (const loads of settle(leaders, Array(3).fill(dealt(groups, threadCount)))) {
          const most = Math.ceil(count / 3 / threadCount);
          assert(Math.max(...loads) <= most, `${count} groups: ${loads}`);
        }
      }
    }
  });

  it('come to rest with any placement, and keep the servers balanced', () => {
    for (let seed = 0; seed < 100; seed++) {
      const groups = upTo(4 + (seed % 23));
      const threads = upTo(2 + (seed % 4)).map((server) =>
        dealt(shuffled(groups, `${seed} ${server}`), (seed * (server + 1)) % 7),
      );
      settle(
        groups.map((group) => group % threads.length),
        threads,
      );
    }
  });

  it('are exchanged with a server that has one thread', () => {
    assert.deepEqual(settle([0, 1, 0, 1], [dealt(upTo(4), 2), []]), [[1, 1], []]);
  });

  it('stay when the exchange needs more transfers than may run at once', () => {
    const halves = dealt(upTo(4), 2);
    const loads = new Map(halves.map((groups, at) => [at, groups.map((group) => ({ group }))]));
    const [targets, threads] = [() => [0, 1], () => halves];
    assert.equal(levelThreads(loads, targets, threads, 2).length, 2);
    assert.deepEqual(levelThreads(loads, targets, threads, 1), []);
  });

  it('stay when no other server may lead', () => {
    assert.deepEqual(settle([0, 1, 0, 1], [dealt(upTo(4), 2), []], [0]), [[2, 0], []]);
  });
});
