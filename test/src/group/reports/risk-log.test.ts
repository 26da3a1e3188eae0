import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import type { ShardingRisk } from '../../../../sqlite-sm/internal.js';
import { RiskLog } from '../../../../src/group/reports/risk-log.js';
import { mergeRisks } from '../../../../src/server/reports/merge.js';
import { ManualTimers, makeDirectory } from '../../../sqlite-sm/machine-fixture.js';

const dayMs = 24 * 3600 * 1000;
const script = (name: string): ShardingRisk => ({
  reason: 'undeclared-key',
  kind: 'script',
  name,
  database: 0,
});

describe('RiskLog', () => {
  let directory: string;
  let nowMs: number;
  let timers: ManualTimers;
  let log: RiskLog;
  const open = (onError: (error: unknown) => void = assert.ifError) =>
    new RiskLog({ directory, clock: { wallMs: () => nowMs }, timers, onError });
  const namesIn = ({ report }: RiskLog) => report.risks.map(({ name }) => name);

  beforeEach(() => {
    directory = makeDirectory();
    nowMs = 100 * dayMs;
    timers = new ManualTimers();
    log = open();
  });

  it('keeps a risk for eight days after its last request, whatever is replayed', () => {
    for (const name of ['once', 'again']) log.add(script(name), nowMs);
    log.add(script('again'), nowMs + dayMs);
    log.add(script('again'), nowMs);
    nowMs += 8.5 * dayMs;
    assert.deepEqual(namesIn(log), ['again']);
    assert.equal(log.report.sinceMs, nowMs - 8 * dayMs);
  });

  it('is bounded, and generated scripts push out neither frequent ones nor other reasons', () => {
    log.add({ ...script('sort'), reason: 'sort-pattern' }, nowMs);
    assert.equal(mergeRisks([log.report]).isTruncated, false);
    for (let at = 0; at < 1000; at++) log.add(script(at % 50 === 0 ? 'often' : `${at}`), nowMs);
    assert.equal(namesIn(log).length, 65);
    assert(namesIn(log).includes('sort') && namesIn(log).includes('often'));
    assert.equal(mergeRisks([log.report]).isTruncated, true);
  });

  it('saves a new risk without waiting for a stop', async () => {
    log.add(script('a'), nowMs);
    timers.fire();
    assert(!timers.isPending);
    await log.stop();
    nowMs += dayMs;
    assert.deepEqual(open().report, log.report);
  });

  it('ignores replayed requests from before a reset', async () => {
    await log.reset();
    const restarted = open();
    restarted.add(script('before'), nowMs - 1);
    restarted.add(script('after'), nowMs + 1);
    assert.deepEqual(namesIn(restarted), ['after']);
  });

  it('begins anew if its file is damaged', () => {
    const valid = { format: 1, sinceMs: 1, resetMs: 0, droppedMs: 0, risks: [] };
    const wrong = [null, { ...valid, risks: [{}] }, { ...valid, resetMs: 1e99 }];
    for (const text of ['', '{"for', ...wrong.map((each) => JSON.stringify(each))]) {
      fs.writeFileSync(join(directory, 'sharding-risks.json'), text);
      assert.deepEqual(open().report, { sinceMs: nowMs, resetMs: 0, droppedMs: 0, risks: [] });
    }
  });

  it('goes on if it cannot save', async () => {
    const errors: unknown[] = [];
    directory = join(directory, 'missing');
    log = open((error) => errors.push(error));
    log.add(script('a'), nowMs);
    await log.stop();
    assert.deepEqual([errors.length, namesIn(log)], [1, ['a']]);
  });
});
