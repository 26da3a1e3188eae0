// Each file of a replica × each kind of damage × each way to stop × alone and with peers.
//
// A start either serves everything, or refuses and leaves every copy of the data as it was. The
// table says which of the two. Damage to the last frame of the log and inside a short value of
// live.db cannot be detected, so the flipped bits are elsewhere.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { RaftError } from '../../raft/index.js';
import { isDamage } from '../../sqlite-sm/index.js';
import { markClosed, writeMarker } from '../../sqlite-sm/storage/disk/marker.js';
import { eventually } from '../interop/eventually.js';
import { freeBasePorts } from '../interop/free-ports.js';
import { realFiles } from '../sqlite-sm/machine-fixture.js';
import { framesOf, segmentPaths } from './damage.js';
import { readFiles, takeImage } from './directory-image.js';
import {
  createReplica,
  Ledger,
  Refused,
  ReplicaOnDisk,
  type StartOptions,
} from './replica-on-disk.js';

type Outcome = 'serves' | 'refuses' | 'needs live.db' | 'needs live.db or a peer';

interface Row {
  readonly path: (directory: string) => string;
  /** The byte with the flipped bit. Default: the one in the middle. */
  readonly byte?: (path: string) => number;
  /** In the order of `damages`. An empty file can only be missing. */
  readonly outcomes: readonly Outcome[];
  readonly existsOnlyAfterKill?: true;
}

const damages: Record<string, (path: string, row: Row) => void> = {
  'is missing': (path) => fs.rmSync(path),
  'is cut short': (path) => fs.truncateSync(path, middle(path)),
  'has a flipped bit': (path, { byte = middle }) => {
    const bytes = fs.readFileSync(path);
    bytes[byte(path)]! ^= 1;
    fs.writeFileSync(path, bytes);
  },
};

const table: Record<string, Row> = {
  'the vote file': { path: named('vote'), outcomes: ['refuses', 'serves', 'serves'] },
  'the seal': { path: named('seal-'), outcomes: ['refuses'] },
  'the first segment': { ...segment(0), outcomes: ['needs live.db', 'refuses', 'refuses'] },
  'an old segment': { ...segment(1), outcomes: always('refuses') },
  'the last segment': { ...segment(-1), outcomes: always('refuses') },
  'the snapshot': { path: inSnapshot('data.db'), outcomes: always('needs live.db or a peer') },
  'the manifest': { path: inSnapshot('manifest.json'), outcomes: always('needs live.db') },
  'live.db': { path: named('live.db'), byte: typeOfKeysPage, outcomes: always('serves') },
  'the WAL': { path: named('live.db-wal'), outcomes: always('serves'), existsOnlyAfterKill: true },
  'the WAL index': {
    path: named('live.db-shm'),
    byte: () => 129,
    outcomes: always('serves'),
    existsOnlyAfterKill: true,
  },
  'the marker': { path: named('live.db.marker'), outcomes: always('serves') },
};

const endings = {
  'a clean stop': { isKilled: false, isRebooted: false, isTrusted: true },
  'a kill': { isKilled: true, isRebooted: false, isTrusted: true },
  'a clean stop and a reboot': { isKilled: false, isRebooted: true, isTrusted: true },
  'a stop of an older release and a reboot': {
    isKilled: false,
    isRebooted: true,
    isTrusted: false,
  },
  'a kill and a reboot': { isKilled: true, isRebooted: true, isTrusted: false },
};
type Ending = (typeof endings)[keyof typeof endings];

const bootId = 'this boot';

for (const [company, replicaCount] of Object.entries({ alone: 1, 'with peers': 3 })) {
  describe(`The start of a replica ${company} [slow]`, () => {
    const ledger = new Ledger();
    let parent: string;
    let starts: StartOptions[];
    let stopped: (() => string)[];
    let killed: () => string;
    const running: ReplicaOnDisk[] = [];
    const haltAll = () => Promise.all(running.splice(0).map((each) => each.halt()));

    before(async () => {
      parent = fs.mkdtempSync(join(os.tmpdir(), 'holt-damage-table-'));
      starts = await createGroup(parent, replicaCount);
      for (const each of starts) running.push(await ReplicaOnDisk.start(each));
      await fill(running, ledger, starts[0]!.directory);
      killed = takeImage(starts[0]!.directory, parent);
      await running.shift()!.stop();
      await haltAll();
      stopped = starts.map(({ directory }) => takeImage(directory, parent));
    });
    afterEach(haltAll);
    after(() => fs.rmSync(parent, { recursive: true, force: true }));

    /** The disk damages a file without changing its times, so the marker still fits. */
    function damaged(
      { isKilled, isRebooted, isTrusted }: Ending,
      damage: (directory: string) => void,
    ): string {
      const directory = isKilled ? killed() : stopped[0]!();
      if (isRebooted && isTrusted) {
        // The marker is as the replica left it, and live.db is another file, as after a move.
        damage(directory);
        return directory;
      }
      const database = join(directory, 'live.db');
      const boot = isRebooted ? 'an earlier boot' : bootId;
      const mark = (): void => (isKilled ? writeMarker : markClosed)(realFiles, database, boot);
      mark();
      const marker = realFiles.readFile(`${database}.marker`)!;
      damage(directory);
      if (fs.existsSync(database) && realFiles.readFile(`${database}.marker`)?.equals(marker))
        mark();
      return directory;
    }

    async function start(at: number, directory: string): Promise<ReplicaOnDisk> {
      const group = { ...starts[at]!.group!, electionTimeoutMs: 100 };
      const replica = await ReplicaOnDisk.start({ ...starts[at]!, directory, group });
      running.push(replica);
      await replica.untilApplied(0);
      await replica.untilChecked();
      return replica;
    }

    async function assertServes(directory: string, needsPeer = false): Promise<void> {
      const before = readFiles(directory);
      // A server restarts a replica that finds damage while it loads its keys.
      const replica = await start(0, directory).catch(async (error: unknown) => {
        if (!isDamage(error)) throw error;
        await haltAll();
        return start(0, directory);
      });
      if (needsPeer) assertKept(before, directory, 'previous.db');
      for (let at = 1; at < replicaCount; at += 1) await start(at, stopped[at]!());
      await replica.untilApplied(ledger.lastIndex);
      assert.deepEqual(replica.values, ledger.at(ledger.lastIndex));
    }

    async function assertRefuses(directory: string, mayBeOpened: boolean): Promise<void> {
      const before = readFiles(directory);
      await assert.rejects(
        start(0, directory),
        (error) => (error instanceof Refused ? error.cause : error) instanceof RaftError,
      );
      const [opened] = running;
      await haltAll();
      if (opened === undefined) return assertKept(before, directory, 'live.db');
      // Damage in an old segment is found in the background, while the trusted live.db is in use.
      assert(mayBeOpened);
      assert.equal(opened.startedFrom, 'live');
      assertKept(before, directory, undefined);
    }

    for (const [after, ending] of Object.entries(endings)) {
      it(`serves after ${after} when all files are intact`, () =>
        assertServes(damaged(ending, () => {})));

      for (const [file, row] of Object.entries(table)) {
        if (row.existsOnlyAfterKill && !ending.isKilled) continue;
        for (const [at, outcome] of row.outcomes.entries()) {
          const [state, damage] = Object.entries(damages)[at]!;
          const lacksDatabase = outcome.startsWith('needs') && !ending.isTrusted;
          const needsPeer = lacksDatabase && outcome.endsWith('peer') && replicaCount > 1;
          const refuses = outcome === 'refuses' || (lacksDatabase && !needsPeer);
          it(`${refuses ? 'refuses' : 'serves'} after ${after} when ${file} ${state}`, () => {
            const directory = damaged(ending, (each) => damage(row.path(each), row));
            return refuses
              ? assertRefuses(directory, ending.isTrusted)
              : assertServes(directory, needsPeer);
          });
        }
      }
    }
  });
}

async function createGroup(parent: string, count: number): Promise<StartOptions[]> {
  const voters = (await freeBasePorts(count)).map((port, at) => {
    return { replicaId: `${at + 1}`.repeat(40), host: '127.0.0.1', port, attributes: {} };
  });
  const membership = { index: 0, voters, learners: [] };
  return voters.map(({ replicaId }) => {
    const directory = join(parent, replicaId);
    const group = { replicaId, membership, electionTimeoutMs: 5000 };
    return { directory, recorded: createReplica(directory, replicaId), bootId, group };
  });
}

/** Leaves one snapshot, several segments after it, and entries that live.db lacks. */
async function fill(
  replicas: readonly ReplicaOnDisk[],
  ledger: Ledger,
  directory: string,
): Promise<void> {
  const leader = await eventually('a leader', () => replicas.find((each) => each.isServing));
  const write = async (count: number): Promise<void> => {
    for (let left = count; left > 0; left -= 1) {
      ledger.onAcknowledged(await leader.run(ledger.next(1000)));
      for (const each of replicas) await each.untilApplied(ledger.lastIndex);
    }
  };
  await write(35);
  for (const each of replicas) await each.takeSnapshot();
  assert(replicas[0]!.baseIndex > 0, 'The log is compacted');
  for (const count of [60, 3, 3]) {
    await write(count);
    await replicas[0]!.writeBack();
  }
  do await write(1);
  while (framesWithEntries(segmentPaths(directory).at(-1)!).length !== 3);
}

/** `database`: the name under which live.db must be unchanged. A start may append to the log. */
function assertKept(
  before: Map<string, Buffer>,
  directory: string,
  database: string | undefined,
): void {
  const now = readFiles(directory);
  for (const [name, bytes] of before) {
    if (name.startsWith('log/')) {
      // Each frame here has one sector, and repeats the id in the header of its segment.
      const lastFrame = bytes.lastIndexOf(bytes.subarray(56, 72));
      const end = lastFrame - (lastFrame % 4096) + 4096;
      assert(now.get(name)?.subarray(0, end).equals(bytes.subarray(0, end)), name);
    } else if (name.startsWith('snapshots/')) assert(now.get(name)?.equals(bytes), name);
    else if (database !== undefined && /^live\.db(-wal)?$/.test(name)) {
      assert(now.get(name.replace('live.db', database))?.equals(bytes), name);
    }
  }
}

function always(outcome: Outcome): Outcome[] {
  return Object.keys(damages).map(() => outcome);
}

function named(prefix: string): Row['path'] {
  return (directory) => {
    const names = fs.readdirSync(directory).sort();
    return join(directory, names.find((name) => name.startsWith(prefix))!);
  };
}

function inSnapshot(name: string): Row['path'] {
  return (directory) => join(named('snapshot-')(join(directory, 'snapshots')), name);
}

/** The bit is in a payload, which a start skips in old segments. */
function segment(at: number): Pick<Row, 'path' | 'byte'> {
  return {
    path: (directory) => segmentPaths(directory).at(at)!,
    byte: (path) => framesWithEntries(path).at(-2)!.end - 1,
  };
}

function framesWithEntries(path: string) {
  return framesOf(path).filter(({ firstIndex }) => firstIndex !== undefined);
}

function middle(path: string): number {
  return Math.floor(fs.statSync(path).size / 2);
}

function typeOfKeysPage(path: string): number {
  const row = fs.readFileSync(path).lastIndexOf('key:');
  return row - (row % 4096);
}
