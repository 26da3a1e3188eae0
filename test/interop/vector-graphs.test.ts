// Graphs of vectors in real servers: built by threads, and through crashes, snapshots and slot moves.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { seededRandom } from '../faults/seeded-random.js';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const [count, dimensions] = [4000, 16];
const field = `v VECTOR HNSW 6 TYPE FLOAT32 DIM ${dimensions} DISTANCE_METRIC COSINE`;

function listOf(reply: unknown): string[] {
  assert(Array.isArray(reply), JSON.stringify(reply));
  return reply.map(String);
}

/** The processor time of a thread, or of the main thread of a process. */
function ticksOf(id: number): number {
  const fields = fs.readFileSync(`/proc/${id}/task/${id}/stat`, 'utf8').split(') ')[1]!.split(' ');
  return Number(fields[11]) + Number(fields[12]);
}

describe('Graphs of vectors', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  const random = seededRandom(1);
  const draw = (length = dimensions) =>
    Buffer.from(new Float32Array(length).map(() => random() - 0.5).buffer);
  const vectors: Buffer[] = [];

  afterEach(() => {
    client.close();
    cluster.dispose();
  });

  async function connect(port = cluster.server(1).basePort): Promise<void> {
    client?.close();
    client = await RespConnection.open(port);
  }

  async function start(options: Parameters<typeof ClusterUnderTest.start>[0]): Promise<void> {
    cluster = await ClusterUnderTest.start(options);
    await connect();
    await client.call(...`FT.CREATE index PREFIX 1 doc: SCHEMA ${field}`.split(' '));
  }

  /** New vectors for the first documents and elements. */
  async function write(length: number): Promise<void> {
    const commands = Array.from({ length }, (_, at) => {
      vectors[at] = draw();
      return [
        ['HSET', `doc:${at}`, 'v', vectors[at]],
        ['VADD', 'set', 'FP32', vectors[at], `doc:${at}`],
      ];
    });
    for (const reply of await client.pipeline(commands.flat())) assert.match(`${reply}`, /^[01]$/);
  }

  async function figure(name: string): Promise<number> {
    return Number(
      new RegExp(`search_${name}:(\\d+)`).exec(`${await client.call('INFO', 'search')}`)![1],
    );
  }

  function linked(): Promise<unknown> {
    return eventually('all vectors are linked', async () => {
      return (
        (await figure('graph_vectors')) >= 2 * count && (await figure('unlinked_vectors')) === 0
      );
    });
  }

  function knn(vector: Buffer, options: string, index = 'index', k = 10): Promise<string[]> {
    const args = ['NOCONTENT', 'DIALECT', 2, 'PARAMS', 2, 'v', vector];
    const reply = client.call('FT.SEARCH', index, `*=>[KNN ${k} @v $v ${options}]`, ...args);
    return reply.then((keys) => listOf(keys).slice(1));
  }

  async function similar(vector: Buffer, ...options: (string | number)[]): Promise<string[]> {
    return listOf(await client.call('VSIM', 'set', 'FP32', vector, ...options));
  }

  /** Asks for stored vectors, old and new ones. */
  async function assertRecall(): Promise<void> {
    let foundCount = 0;
    for (let at = 0; at < count; at += count / 20) {
      const vector = vectors[at]!;
      for (const [hits, truth] of [
        [await knn(vector, 'EF_RUNTIME 50'), await knn(vector, 'HYBRID_POLICY ADHOC_BF')],
        [await similar(vector, 'EF', 50), await similar(vector, 'TRUTH')],
      ] as const) {
        assert.deepEqual([truth[0], new Set(hits).size], [`doc:${at}`, 10]);
        foundCount += truth.filter((key) => hits.includes(key)).length;
      }
    }
    assert(foundCount >= 0.95 * 400, `${foundCount} of 400 neighbours are found`);
  }

  const filesOf = (directory: string, kind: string): string[] =>
    (fs.existsSync(join(directory, 'search')) ? fs.readdirSync(join(directory, 'search')) : [])
      .filter((name) => name.endsWith(kind))
      .map((name) => join(directory, 'search', name));

  const saved = (directory: string) =>
    eventually('both graphs are saved', () => filesOf(directory, '.manifest').length === 2);

  it('are built by threads, loaded after a crash, and built again if they are damaged', async () => {
    await start({ serverCount: 1 });
    const server = cluster.server(1);
    await write(count);
    await assertRecall();
    await linked();
    await assertRecall();
    await saved(server.groupDirectory);
    for (const isDamaged of [false, true]) {
      await write(100);
      await server.kill9();
      for (const path of isDamaged ? filesOf(server.groupDirectory, '.links') : [])
        fs.truncateSync(path, 1000);
      await server.start();
      await cluster.leader();
      await connect();
      await assertRecall();
      await linked();
      await assertRecall();
      assert.equal(/links is damaged/.test(server.log), isDamaged);
    }
  });

  it('[slow] get a fair share of a core that another program saturates', async () => {
    await start({ serverCount: 1, environment: { HOLT_THREADS: '1' } });
    const { pid } = cluster.server(1);
    const [, core] = /Cpus_allowed_list:\s*(\d+)/.exec(
      fs.readFileSync('/proc/self/status', 'utf8'),
    )!;
    execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', core!, `${pid}`]);
    const threads = () => fs.readdirSync(`/proc/${pid}/task`).map(Number);
    const earlier = threads();
    await write(count);
    await eventually('linking has begun', async () => {
      return (await figure('graph_vectors')) > (await figure('unlinked_vectors'));
    });
    const linkers = threads().filter((id) => !earlier.includes(id));
    const linkTicks = () => linkers.reduce((sum, id) => sum + ticksOf(id), 0);
    const other = spawn('taskset', ['--cpu-list', core!, 'sh', '-c', 'while :; do :; done']);
    try {
      const ticksBefore = linkTicks();
      await eventually('the other program has run for a second', async () => {
        return ticksOf(other.pid!) >= 100 || (await figure('unlinked_vectors')) === 0;
      });
      const [own, others] = [linkTicks() - ticksBefore, ticksOf(other.pid!)];
      assert(2 * own >= others, `Linking got ${own} ticks, and the other program ${others}`);
    } finally {
      other.kill();
    }
  });

  it('[slow] fit a snapshot that is newer than their files', async () => {
    // On a busy machine, the follower would otherwise redirect a read to the leader.
    const timeout = ['--follower-read-timeout-ms', '60000'];
    const serverArguments = ['--snapshot-min-log-size', '1mb', ...timeout];
    await start({ hasElections: true, serverArguments });
    await write(count);
    const [follower] = await cluster.followers();
    await saved(follower!.groupDirectory);
    await follower!.kill9();
    const leader = await cluster.leader();
    await connect(leader.basePort);
    await write(count / 10);
    for (let round = 0; round < 3; round++) {
      await client.pipeline(
        Array.from({ length: 100 }, () => ['SET', 'filler', Buffer.alloc(100_000)]),
      );
      await eventually('a snapshot is saved', async () => (await leader.call('SAVE')) === 'OK');
    }
    await follower!.start();
    await eventually('a snapshot is installed', () => /loaded the snapshot/.test(follower!.log));
    await cluster.converged();
    await connect(follower!.clientPort);
    await client.call('READONLY');
    await linked();
    await assertRecall();
  });

  it('[slow] follow slots that move while they are built', async () => {
    await start({ serverCount: 1, groupCount: 2, environment: { HOLT_THREADS: '3' } });
    const address = cluster.server(1).baseAddress;
    for (const group of ['1', '2']) {
      await write(count);
      let isMoved = false;
      const move = runHolt([
        'cluster',
        'move-slots',
        '0-16383',
        '--to',
        group,
        '--connect',
        address,
      ]);
      const ended = move.finally(() => (isMoved = true));
      while (!isMoved) await assertRecall();
      assert.equal((await ended).code, 0);
      await linked();
      await assertRecall();
    }
  });

  it('[slow] take extreme vectors and options', async () => {
    await start({ serverCount: 1 });
    await write(count);
    const zero = Buffer.alloc(4 * dimensions);
    const same = draw();
    for (let first = 0; first < 100_000; first += 5000) {
      const names = Array.from({ length: 5000 }, (_, at) => `doc:same:${first + at}`);
      await client.pipeline(names.map((name) => ['HSET', name, 'v', same]));
      await client.pipeline(names.map((name) => ['VADD', 'set', 'FP32', same, name]));
    }
    await client.call('HSET', 'doc:zero', 'v', zero);
    await client.call('VADD', 'set', 'FP32', zero, 'doc:zero');
    for (const bad of [Number.NaN, Number.POSITIVE_INFINITY]) {
      const vector = Buffer.from(new Float32Array(dimensions).fill(bad).buffer);
      await client.call('HSET', 'doc:bad', 'v', vector);
      await assert.rejects(knn(vector, ''), /Invalid vector element/);
      await assert.rejects(similar(vector), /finite|NaN|infinity/);
    }
    await linked();
    assert((await figure('graph_vectors')) <= 2 * count + 4);
    const first = ['doc:same:0', 'doc:same:1', 'doc:same:10'];
    assert.deepEqual((await knn(same, '')).slice(0, 3), first);
    assert.deepEqual(await similar(same, 'COUNT', 3), first);
    assert.equal((await knn(zero, '')).length + (await similar(zero)).length, 20);
    assert.deepEqual(await knn(vectors[5]!, 'EF_RUNTIME 1000000000', 'index', 1), ['doc:5']);
    await assert.rejects(knn(same, '', 'index', 1e9), /at most 100000 hits/);
    await assert.rejects(similar(same, 'COUNT', 1e9), /more than 100000 elements/);

    const wide = Array.from({ length: 1100 }, () => draw(65_536));
    await client.call('FLUSHALL');
    for (const [at, vector] of wide.entries())
      await client.call('VADD', 'set', 'FP32', vector, at, 'M', 4, 'EF', 8);
    await eventually('the wide vectors are linked', async () => {
      return (
        (await figure('graph_vectors')) === wide.length && (await figure('unlinked_vectors')) === 0
      );
    });
    assert.equal((await similar(wide[7]!, 'EF', 50)).length, 10);
    assert.deepEqual(await similar(wide[7]!, 'TRUTH', 'COUNT', 1), ['7']);
  });
});
