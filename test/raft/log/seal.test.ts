// Copies of a replica's directory are put back over it, in every way that leaves the same files in
// place. All of them are refused, and honest starts never are.

import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import type { FileIdentity, FileStat, Files } from '../../../raft/effects/effects.js';
import { attempt } from '../../../raft/errors.js';
import { VoteFile } from '../../../raft/log/index.js';
import {
  adoptStorage,
  createStorage,
  openStorage,
  type Storage,
  type StorageOptions,
} from '../../../raft/storage.js';
import type { FaultyFiles } from '../../faults/faulty-files.js';
import { randomBytes } from '../../faults/seeded-random.js';
import { append, Disk, entriesOf, identity, raftError, readAll } from './journals.js';

const directory = '/holt';
const votePath = `${directory}/vote`;

/** A replica on a disk, with a clock that the test advances. */
class Server {
  readonly disk: Disk;
  readonly recorded: FileIdentity;
  /** What the disk reports of a file. */
  readonly statOf: (stat: FileStat) => FileStat;
  #beats: (() => void)[] = [];
  #storage: Storage | undefined;

  constructor(seed = 1, statOf = (stat: FileStat): FileStat => stat) {
    this.disk = new Disk(seed);
    this.statOf = statOf;
    this.recorded = createStorage(this.options);
  }

  get options(): StorageOptions {
    const { disk, statOf } = this;
    const files: Files = new Proxy<FaultyFiles>(disk.files, {
      get(target, name) {
        if (name !== 'stat') return Reflect.get(target, name, target)?.bind(target);
        return (path: string) => {
          const stat = target.stat(path);
          return stat && statOf(stat);
        };
      },
    });
    return {
      directory,
      identity,
      files,
      chance: { bytes: (byteLength) => randomBytes(disk.random, byteLength) },
      timers: {
        every: (_ms, callback) => {
          this.#beats.push(callback);
          return () => this.#beats.splice(this.#beats.indexOf(callback), 1);
        },
      },
      maxSegmentFileSize: 16 * 1024,
      onWarning: () => {},
    };
  }

  get storage(): Storage {
    return this.#storage!;
  }

  start(recorded = this.recorded): void {
    this.#storage = openStorage(this.options, recorded);
  }

  write(): void {
    const { journal } = this.storage;
    const index = journal.lastIndex + 1;
    append(this.disk, journal, entriesOf(index, index, 1));
  }

  vote(): void {
    const { voteFile } = this.storage;
    voteFile.write({ term: voteFile.hardState.term + 1, votedFor: undefined }, () => {});
    this.disk.drain();
  }

  aSecondPasses(): void {
    for (const beat of [...this.#beats]) beat();
  }

  stop(): void {
    this.storage.journal.closeSync();
    this.storage.voteFile.closeSync();
    assert.equal(this.#beats.length, 0);
  }

  kill(): void {
    this.#beats = [];
    this.disk.kill();
  }
}

type Copy = ReadonlyMap<string, Buffer>;

function copyOf({ disk: { files } }: Server): Copy {
  const paths = [directory, `${directory}/log`].flatMap((folder) =>
    files.list(folder).map((name) => `${folder}/${name}`),
  );
  const isFile = (path: string): boolean => path !== `${directory}/log`;
  return new Map(paths.filter(isFile).map((path) => [path, files.contents(path)]));
}

/** As `cp -a` or `rsync --inplace`; with `deletes` as `rsync --inplace --delete`. */
function putBack(server: Server, copy: Copy, { deletes = false } = {}): void {
  const { files } = server.disk;
  if (deletes) for (const path of copyOf(server).keys()) if (!copy.has(path)) files.remove(path);
  for (const [path, bytes] of copy) {
    if (files.stat(path) === undefined) files.open(path, 'create').closeSync();
    files.truncate(path, 0);
    const file = files.open(path, 'durable');
    file.writeSync(bytes, 0);
    file.closeSync();
  }
  for (const folder of new Set([...copy.keys()].map(dirname))) files.syncDirectorySync(folder);
}

function only(copy: Copy, part: RegExp): Copy {
  return new Map([...copy].filter(([path]) => part.test(path)));
}

const isPutBack = raftError('FOREIGN', /an old copy.*holt adopt/s);

/** A server that has an entry, and ran and stopped once. */
function usedServer(seed?: number, statOf?: (stat: FileStat) => FileStat): Server {
  const server = new Server(seed, statOf);
  server.start();
  server.write();
  server.stop();
  return server;
}

/** Moments at which a copy is made, and what the server does until it is put back. */
const stories: Record<string, (server: Server) => Copy> = {
  'of a stopped server that ran since': (server) => {
    const copy = copyOf(server);
    server.start();
    server.write();
    server.stop();
    return copy;
  },
  'of a stopped server that was killed since': (server) => {
    const copy = copyOf(server);
    server.start();
    server.write();
    server.kill();
    return copy;
  },
  'of a stopped server that only voted since': (server) => {
    const copy = copyOf(server);
    server.start();
    server.vote();
    server.kill();
    return copy;
  },
  'of a running server that was stopped since': (server) => {
    server.start();
    const copy = copyOf(server);
    server.write();
    server.stop();
    return copy;
  },
  'of a running server that was killed since': (server) => {
    server.start();
    server.write();
    server.aSecondPasses();
    const copy = copyOf(server);
    server.write();
    server.aSecondPasses();
    server.kill();
    return copy;
  },
};

describe('An old copy that is put back over a directory', () => {
  for (const [title, story] of Object.entries(stories)) {
    for (const deletes of [false, true]) {
      it(`${title} is refused${deletes ? ', also as an exact mirror' : ''}`, () => {
        const server = usedServer();
        putBack(server, story(server), { deletes });
        assert.throws(() => server.start(), isPutBack);
        // However often it is tried.
        for (let time = 0; time < 5; time += 1) assert.throws(() => server.start(), isPutBack);
        const adopted = adoptStorage(server.options.files, directory);
        server.start(adopted);
        server.write();
        server.stop();
        server.start(adopted);
      });
    }
  }

  it('is refused where files have no birth times', () => {
    const server = usedServer(1, (stat) => ({ ...stat, birthMs: 0 }));
    putBack(server, stories['of a stopped server that ran since']!(server));
    assert.throws(() => server.start(), isPutBack);
  });

  it('is refused when it is the vote file alone', () => {
    const server = usedServer();
    const copy = only(copyOf(server), /vote$/);
    server.start();
    server.vote();
    server.stop();
    putBack(server, copy);
    for (let time = 0; time < 5; time += 1) assert.throws(() => server.start(), isPutBack);
  });

  it('is refused when it is the log alone', () => {
    const server = usedServer();
    const copy = only(copyOf(server), /log\//);
    server.start();
    server.write();
    server.stop();
    putBack(server, copy);
    const isShort = raftError('DAMAGED', /ends with frame 1, and frame 2 was durable/);
    for (let time = 0; time < 5; time += 1) assert.throws(() => server.start(), isShort);
  });

  it('is refused when it was made by a release without seals', () => {
    const server = new Server();
    const voteFile = VoteFile.open({ path: votePath, identity, files: server.disk.files });
    voteFile.closeSync();
    const copy = copyOf(server);
    server.start();
    server.write();
    server.stop();
    putBack(server, copy);
    assert.throws(() => server.start(), isPutBack);
  });

  it('is the original when nothing was promised since', () => {
    const server = usedServer();
    putBack(server, copyOf(server), { deletes: true });
    server.start();
    assert.equal(server.storage.journal.lastIndex, 1);
  });
});

describe('An honest start', () => {
  it('goes on with a directory that a release without seals has left', () => {
    const server = new Server();
    VoteFile.open({ path: votePath, identity, files: server.disk.files }).closeSync();
    server.start();
    server.write();
    server.stop();
    // And with one to which that release came back for a while.
    const again = VoteFile.open({ path: votePath, identity, files: server.disk.files });
    again.closeSync();
    server.start();
    assert.equal(server.storage.journal.lastIndex, 1);
  });

  it('takes the same disk under another device number', () => {
    let device = 1;
    const server = usedServer(1, (stat) => ({ ...stat, device }));
    device = 2;
    server.start();
  });

  it('takes a copy that its owner has recorded as the replica’s', () => {
    const server = usedServer();
    for (const path of copyOf(server).keys()) server.disk.files.replaceByCopy(path);
    assert.throws(() => server.start(), raftError('FOREIGN', /holt adopt/));
    const { device, inode, birthMs } = server.disk.files.stat(votePath)!;
    server.start({ device, inode, birthMs });
    server.write();
    server.stop();
    server.start({ device, inode, birthMs });
  });

  it('needs no space for the seal', () => {
    const server = new Server();
    server.disk.files.isFull = true;
    server.start();
    server.stop();
    server.disk.files.isFull = false;
    server.start();
    server.stop();
    assert(server.disk.files.list(directory).some((name) => name.startsWith('seal-')));
  });

  it('succeeds after the power went at any moment [slow]', () => {
    const live = (server: Server): void => {
      server.start();
      server.write();
      server.aSecondPasses();
      server.vote();
      server.aSecondPasses();
      server.write();
      server.stop();
    };
    for (let nth = 1, wasCut = true; wasCut; nth += 1) {
      for (let seed = 1; seed <= 20; seed += 1) {
        const server = new Server(seed);
        if (seed % 2 === 0) live(server);
        server.disk.files.cutAt(nth);
        try {
          live(server);
        } catch (error) {
          // Callbacks that wait for the disk are never called.
          if (!server.disk.files.isDead) throw error;
        }
        wasCut = server.disk.files.isDead;
        server.disk.powerCut();
        server.start();
        const before = readAll(server.disk, server.storage.journal);
        server.disk.powerCut('none');
        server.start();
        assert.deepEqual(readAll(server.disk, server.storage.journal), before);
      }
    }
  });

  it('is not one of a new replica where another has taken part', () => {
    const server = usedServer();
    assert.throws(
      () => createStorage(server.options),
      raftError('FOREIGN', /a replica that has run/),
    );
    server.start();
  });
});

describe('A seal that is renamed in the background', () => {
  for (const isFirst of [true, false]) {
    it(`has the right name after a stop that comes ${isFirst ? 'after' : 'before'} that`, () => {
      const server = new Server();
      const { files } = server.disk;
      let rename = (): void => assert.fail('Nothing was renamed in the background');
      let finish = (): void => {};
      const renameInBackground: Files['renameInBackground'] = (source, target, done) => {
        rename = () => {
          const error = attempt(() => files.rename(source, target));
          finish = () => done(error);
        };
      };
      Object.assign(files, { renameInBackground });
      server.start();
      // The first frame of a segment renames it at once.
      server.write();
      server.write();
      server.aSecondPasses();
      server.write();
      const frames = server.storage.journal.lastFrameNumber;
      if (isFirst) rename();
      server.stop();
      if (!isFirst) rename();
      finish();
      const names = files.list(directory).filter((name) => name.startsWith('seal-'));
      assert.deepEqual(
        names.map((name) => Number(name.split('-')[2])),
        [frames],
      );
    });
  }
});
