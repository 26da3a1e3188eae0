// A disk of fixed size for one server: ext4 on a loop device, which can also be made slow, frozen
// or full. It needs Linux and root.

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { basename, join } from 'node:path';
import { Failure } from '../../cluster-scripts/failure.js';
import { atEnd } from '../cleanup.js';

const cgroupRoot = '/sys/fs/cgroup';
const unmountAttempts = 300;

export class FixedDisk {
  readonly mountPoint: string;
  readonly #device: string;
  #isFrozen = false;
  #cgroup: string | undefined;

  /** The image is a sparse file. Both it and the mount are removed when the program ends. */
  constructor(image: string, mountPoint: string, bytes: number) {
    if (process.platform !== 'linux' || process.getuid?.() !== 0) {
      throw new Failure('disks of a fixed size are loop devices, which need Linux and root');
    }
    this.mountPoint = mountPoint;
    fs.writeFileSync(image, '');
    atEnd(() => fs.rmSync(image));
    fs.truncateSync(image, bytes);
    run('mkfs.ext4', '-q', image);
    // Without direct I/O, every byte would pass through the page cache twice.
    this.#device = run('losetup', '--find', '--show', '--direct-io=on', image);
    atEnd(() => run('losetup', '--detach', this.#device));
    fs.mkdirSync(mountPoint, { recursive: true });
    run('mount', this.#device, mountPoint);
    atEnd(() => this.#unmount());
    fs.rmdirSync(join(mountPoint, 'lost+found'));
  }

  get usedBytes(): number {
    const { blocks, bfree, bsize } = fs.statfsSync(this.mountPoint);
    return (blocks - bfree) * bsize;
  }

  /** Limits the writes of a process to this disk, by a control group. */
  slowDown(pid: number, bytesPerSecond: number): void {
    const parent = isCgroupV1() ? join(cgroupRoot, 'blkio') : cgroupRoot;
    this.#cgroup ??= join(parent, `holt-soak-${process.pid}-${basename(this.#device)}`);
    fs.mkdirSync(this.#cgroup, { recursive: true });
    fs.writeFileSync(join(this.#cgroup, 'cgroup.procs'), String(pid));
    this.#limitWrites(bytesPerSecond);
  }

  freeze(): void {
    run('fsfreeze', '--freeze', this.mountPoint);
    this.#isFrozen = true;
  }

  /**
   * Takes the free space at once, as another program might. With 0, even that reserved for root.
   */
  fill(leftBytes: number): void {
    const stats = fs.statfsSync(this.mountPoint);
    const freeBytes = (leftBytes === 0 ? stats.bfree : stats.bavail) * stats.bsize;
    if (freeBytes <= leftBytes) return;
    try {
      run('fallocate', '--length', String(freeBytes - leftBytes), this.#filler);
    } catch (error) {
      // The file keeps what it got before the space ran out.
      if (!/No space left/.test((error as Error).message)) throw error;
    }
  }

  /** Ends all faults. */
  heal(): void {
    if (this.#isFrozen) run('fsfreeze', '--unfreeze', this.mountPoint);
    this.#isFrozen = false;
    if (this.#cgroup !== undefined) this.#limitWrites(undefined);
    fs.rmSync(this.#filler, { force: true });
  }

  get #filler(): string {
    return join(this.mountPoint, 'filler');
  }

  #limitWrites(bytesPerSecond: number | undefined): void {
    const numbers = fs.readFileSync(`/sys/block/${basename(this.#device)}/dev`, 'utf8').trim();
    const [name, line] = isCgroupV1()
      ? ['blkio.throttle.write_bps_device', `${numbers} ${bytesPerSecond ?? 0}`]
      : ['io.max', `${numbers} wbps=${bytesPerSecond ?? 'max'}`];
    fs.writeFileSync(join(this.#cgroup!, name), line);
  }

  /** A killed server keeps its files open until its writes have ended. */
  #unmount(): void {
    this.heal();
    for (let attempt = 1; ; attempt += 1) {
      try {
        run('umount', this.mountPoint);
        break;
      } catch (error) {
        if (attempt === unmountAttempts) throw error;
        run('sleep', '0.2');
      }
    }
    if (this.#cgroup !== undefined) fs.rmdirSync(this.#cgroup);
  }
}

function isCgroupV1(): boolean {
  return fs.existsSync(join(cgroupRoot, 'blkio'));
}

function run(program: string, ...args: readonly string[]): string {
  try {
    return execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' }).trim();
  } catch (cause) {
    throw new Failure((cause as Error).message.trim(), { cause });
  }
}
