import assert from 'node:assert/strict';
import { drive, loadKeys, type ThroughputRow } from '../../bench/drive.js';
import { chosenRows } from '../../bench/rows.js';
import { MockServer } from './load/mock-server.js';

const [gets] = chosenRows('^GET 4 KiB, 50 clients$') as [ThroughputRow];

describe('bench: one measurement', () => {
  let server: MockServer;
  let reply = '+OK\r\n';
  before(async () => {
    server = await MockServer.start(() => reply);
  });
  after(() => server.stop());

  it('has the processor time of what counts alone', async () => {
    reply = '$1\r\nx\r\n';
    const readings: number[] = [];
    const driven = await drive(server, gets, { warmUpSeconds: 0.05, seconds: 0.1 }, () => {
      readings.push(server.requests.length);
      return readings.length === 1 ? { all: 5, leader: 2 } : { all: 8, leader: 3 };
    });
    const [before, after] = readings as [number, number];
    assert(before > 0, 'no warm-up');
    assert.equal(driven.cpuMicros, (3 / (after - before)) * 1e6);
    assert.equal(driven.leaderCpuMicros, (1 / (after - before)) * 1e6);
  });

  it('fails when a request is answered with an error', async () => {
    let count = 0;
    const broken = await MockServer.start(() => {
      count += 1;
      return count % 2 === 0 ? '-CLUSTERDOWN no leader\r\n' : '+OK\r\n';
    });
    const driven = drive(broken, gets, { warmUpSeconds: 0.05, seconds: 0.1 }, () => ({
      all: 0,
      leader: 0,
    }));
    await assert.rejects(driven, /answered with errors: CLUSTERDOWN \d+ times/);
    await broken.stop();
  });

  it('is of keys that are all there, called as those of redis-benchmark', async () => {
    reply = '+OK\r\n';
    server.requests.length = 0;
    await loadKeys(server, 3, 1000);
    const expected = Array.from(
      { length: 1000 },
      (_, key) => `SET key:${String(key).padStart(12, '0')} f5w`,
    );
    assert.deepEqual(server.requests.toSorted(), expected);
  });
});
