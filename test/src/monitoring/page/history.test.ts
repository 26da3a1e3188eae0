import assert from 'node:assert/strict';
import { History } from '../../../../src/monitoring/page/history.js';

type Answerer = (words: Buffer[], done: (reply: unknown) => void) => void;

describe('The history of the dashboard', () => {
  it('adds up the last five minutes of servers whose clocks differ', async () => {
    let nowMs = 0;
    const ticks: (() => Promise<void>)[] = [];
    // The first stands for a server of an earlier release.
    const members: Answerer[] = [(_, done) => done([])];
    const join = ({ answer }: { answer: Answerer }) => {
      members.push(answer);
      const ask: Answerer = (words, done) => {
        const others = members.filter((each) => each !== answer);
        Promise.all(others.map((each) => new Promise((it) => each(words, it)))).then(done);
      };
      return { ask };
    };
    const [history] = [1, 20].map((perSecond) => {
      const monotonicMs = () => nowMs + perSecond * 12_345;
      const vitals = async () => ({
        monotonicMs: monotonicMs(),
        requests: { count: (perSecond * nowMs) / 1000, errorCount: 0, durations: [] },
        replicas: [{ members: [{ isConnected: true, lagEntries: perSecond }] }],
      });
      const timers = { every: (_: number, tick: () => Promise<void>) => ticks.push(tick) };
      return new History({ messages: { join }, vitals, monotonicMs, timers } as never);
    });
    assert.deepEqual(await history!.gather(), []);
    for (; nowMs < 600_000; nowMs += 10_000) for (const tick of ticks) await tick();
    const past = await history!.gather();
    assert.deepEqual([past.length, past[0]!.agoSeconds, past.at(-1)!.agoSeconds], [30, 300, 10]);
    for (const { figures } of past) assert.deepEqual([figures.requests, figures.lag], [21, 20]);
  });
});
