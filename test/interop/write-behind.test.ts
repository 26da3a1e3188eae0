// live.db on a disk that is full, and in a process that is killed.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { nodeClock } from '../../raft/index.js';
import { FatalMachineError, SqliteDisk } from '../../sqlite-sm/index.js';
import { machineFiles } from '../../src/disk/files.js';
import { change, openDisk, realTimers, StateModel } from '../sqlite-sm/disk/disk-fixture.js';
import {
  bootId,
  makeDirectory,
  removeDirectories,
  SeededRandom,
} from '../sqlite-sm/machine-fixture.js';
import { eventually, pause } from './eventually.js';
import { mountSmallDisk, resizeDisk, unmountDisk } from './small-disk.js';

const program = path.join(import.meta.dirname, 'programs/write-behind.js');
const MiB = 1024 * 1024;

/** What the program has written up to this index, without a disk. */
function replay(seed: number, index: number): StateModel {
  const random = new SeededRandom(seed);
  const model = new StateModel();
  const nothing = (): void => {};
  const disk = { begin: nothing, write: nothing, writeLong: nothing, commit: nothing };
  while (model.index < index) {
    change(model, random);
    model.writeBack(disk as never, random);
  }
  return model;
}

describe('live.db behind a state in memory', () => {
  afterEach(removeDirectories);

  for (let seed = 1; seed <= 8; seed++) {
    it(`is as of one commit whenever the process is killed (seed ${seed})`, async () => {
      const directory = makeDirectory();
      const child = spawn(process.execPath, [program, directory, String(seed)], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      await once(child.stdout, 'data');
      // Any moment will do.
      await pause((seed * 397) % 1500);
      child.kill('SIGKILL');
      await once(child, 'exit');
      const { disk, state, startedFrom } = openDisk(directory, { files: machineFiles });
      assert.equal(startedFrom, 'live');
      assert(state.index > 0);
      replay(seed, state.index).assertStored(state, disk);
      disk.close();
    });
  }

  describe('on a small disk', () => {
    let directory: string;

    beforeEach(async () => {
      directory = await mountSmallDisk({ directory: makeDirectory() }, '48m');
    });
    afterEach(() => unmountDisk(directory));

    function open(): ReturnType<typeof SqliteDisk.open> {
      const effects = { files: machineFiles, timers: realTimers, clock: nodeClock };
      return SqliteDisk.open({ directory, bootId, ...effects });
    }

    const freeBytes = (): number => {
      const { bavail, bsize } = fs.statfsSync(directory);
      return bavail * bsize;
    };

    function grow(model: StateModel, disk: SqliteDisk, random: SeededRandom): void {
      for (let i = 0; i < 10; i++) {
        model.set(`key:${model.counter}`, Buffer.alloc(random.below(200_000), `${i}`));
      }
      model.writeBack(disk, random);
    }

    for (let seed = 1; seed <= 4; seed++) {
      it(`ends when that is full, and goes on from the last commit (seed ${seed})`, async () => {
        const random = new SeededRandom(seed);
        const model = new StateModel();
        const first = open();
        assert.throws(
          () => {
            for (;;) grow(model, first.disk, random);
          },
          (error) => {
            assert(error instanceof FatalMachineError);
            assert.equal(error.code, 'resource');
            assert.match(error.message, /database or disk is full/);
            return true;
          },
        );
        first.disk.close();
        model.forget();
        await resizeDisk(directory, '200m');
        const { disk, state, startedFrom } = open();
        assert.equal(startedFrom, 'live');
        model.assertStored(state, disk);
        grow(model, disk, random);
        disk.close();
      });
    }

    it('has room again after FLUSHALL', async () => {
      const random = new SeededRandom(1);
      const model = new StateModel();
      const { disk } = open();
      while (freeBytes() > 6 * MiB) grow(model, disk, random);
      model.flushAll();
      model.writeBack(disk, random);
      await eventually('the disk is empty', () => freeBytes() > 45 * MiB);
      grow(model, disk, random);
      disk.close();
      const again = open();
      model.assertStored(again.state, again.disk);
      again.disk.close();
    });
  });
});
