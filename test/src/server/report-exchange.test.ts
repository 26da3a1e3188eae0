import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ReplicaReport } from '../../../src/cluster/index.js';
import type { ExchangePort } from '../../../src/pubsub/index.js';
import { ReportExchange } from '../../../src/server/reports/report-exchange.js';
import { ManualTimers } from '../../sqlite-sm/machine-fixture.js';

const report = { sinceMs: 1, resetMs: 0, droppedMs: 0, risks: [] };

/** Server 1 asks server 2. `isLost` gets the number of each answer, from 1. */
async function collect(reports: () => Promise<ReplicaReport>[], isLost: (at: number) => boolean) {
  const timers = new ManualTimers();
  const ports: ExchangePort[] = [];
  let asked = 0;
  const make = (server: number) =>
    new ReportExchange({
      server,
      reports,
      timers,
      newId: () => 'id',
      monotonicMs: () => 1000 * asked,
      messages: {
        join(port) {
          ports.push(port);
          return {
            publish() {},
            leave() {},
            ask: (words, done) =>
              ports[1]!.answer(words, (it) => done(isLost(++asked) ? [] : [it])),
          };
        },
      },
    });
  const [asker] = [make(1), make(2)];
  const collecting = asker.collect({ kind: 'sharding', resets: false }, [2]);
  for (;;) {
    const results = await Promise.race([collecting, nextTurn()]);
    if (results) return results.get(2);
    timers.fire();
  }
}

describe('ReportExchange', () => {
  it('repeats a lost result without making it again', async () => {
    let made = 0;
    const reports = () => [Promise.resolve({ ...report, sinceMs: ++made })];
    assert.deepEqual(await collect(reports, (at) => at === 2), [report]);
  });

  it('gives up on a silent server', async () => {
    assert.equal(
      await collect(
        () => [],
        (at) => at > 1,
      ),
      undefined,
    );
  });

  it('leaves out replicas that fail or hang', async () => {
    const reports = () => [
      Promise.reject(new Error('stopped')),
      new Promise<never>(() => {}),
      Promise.resolve(report),
    ];
    assert.deepEqual(await collect(reports, () => false), [report]);
  });
});
