// A disk of fixed size for one server: a file system on a loop device, which can also be made slow,
// frozen or full, and can lose its power. It needs Linux and root.

import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { basename, join } from 'node:path';
import { Failure } from '../../cluster-scripts/failure.js';
import { atEnd } from '../cleanup.js';
import { run, succeeds } from './run.js';

export interface WriteLimits {
  readonly bytesPerSecond?: number;
  readonly writesPerSecond?: number;
}

const cgroupRoot = '/sys/fs/cgroup';
const unmountAttempts = 300;

/** Undefined if ext4 and XFS can be had on loop devices. It tries that in `directory`. */
export function whyNoDisks(directory: string): string | undefined {
  const path = join(directory, 'probe');
  try {
    const disk = new FixedDisk(`${path}.img`, path, 300 * 1024 ** 2, 'xfs');
    disk.cutPower();
    disk.dispose();
    run('mkfs.ext4', '-V');
    return undefined;
  } catch (error) {
    return (error as Error).message.split('\n').at(-1);
  }
}

export function canLimitWrites(): boolean {
  if (!succeeds('test', '-w', cgroupParent())) return false;
  return isCgroupV1() || succeeds('grep', '-qw', 'io', join(cgroupRoot, 'cgroup.subtree_control'));
}

export class FixedDisk {
  readonly mountPoint: string;
  readonly #image: string;
  #device = '';
  #isFrozen = false;
  #cgroup: string | undefined;
  /** What is left to undo, in the order in which it was done. */
  readonly #undo: (() => void)[] = [];

  /** The image is a sparse file. Both it and the mount are removed when the program ends. */
  constructor(image: string, mountPoint: string, bytes: number, type: 'ext4' | 'xfs' = 'ext4') {
    if (process.platform !== 'linux' || process.getuid?.() !== 0) {
      throw new Failure('disks of a fixed size are loop devices, which need Linux and root');
    }
    this.mountPoint = mountPoint;
    this.#image = image;
    atEnd(() => this.dispose());
    fs.writeFileSync(image, '');
    this.#undo.push(() => fs.rmSync(image));
    fs.truncateSync(image, bytes);
    run(`mkfs.${type}`, '-q', image);
    fs.mkdirSync(mountPoint, { recursive: true });
    this.#mount();
    this.#undo.push(() => {
      this.#unmount();
      if (this.#cgroup !== undefined) fs.rmdirSync(this.#cgroup);
      this.#cgroup = undefined;
    });
    if (type === 'ext4') fs.rmdirSync(join(mountPoint, 'lost+found'));
  }

  /** To be called when the processes that use it have been killed. */
  dispose(): void {
    for (const undo of this.#undo.splice(0).reverse()) undo();
  }

  get isFrozen(): boolean {
    return this.#isFrozen;
  }

  get usedBytes(): number {
    const { blocks, bfree, bsize } = fs.statfsSync(this.mountPoint);
    return (blocks - bfree) * bsize;
  }

  /** Limits the writes of a process to this disk, by a control group. */
  slowDown(pid: number, limits: WriteLimits): void {
    this.#cgroup ??= join(cgroupParent(), `holt-disk-${randomUUID()}`);
    fs.mkdirSync(this.#cgroup, { recursive: true });
    fs.writeFileSync(join(this.#cgroup, 'cgroup.procs'), String(pid));
    this.#limitWrites(limits);
  }

  speedUp(): void {
    if (this.#cgroup !== undefined) this.#limitWrites({});
  }

  freeze(): void {
    if (!this.#isFrozen) run('fsfreeze', '--freeze', this.mountPoint);
    this.#isFrozen = true;
  }

  thaw(): void {
    if (this.#isFrozen) run('fsfreeze', '--unfreeze', this.mountPoint);
    this.#isFrozen = false;
  }

  /**
   * The file system drops everything that is not on the device yet, including its journal, and
   * refuses all further calls until `restorePower`. A device's own cache is not simulated.
   */
  cutPower(): void {
    this.thaw();
    run('xfs_io', '-x', '-c', 'shutdown', this.mountPoint);
  }

  /** To be called when the processes that used it have been killed. */
  restorePower(): void {
    this.#unmount();
    this.#mount();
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
    this.thaw();
    this.speedUp();
    fs.rmSync(this.#filler, { force: true });
  }

  get #filler(): string {
    return join(this.mountPoint, 'filler');
  }

  #limitWrites({ bytesPerSecond: bytes, writesPerSecond: writes }: WriteLimits): void {
    const numbers = fs.readFileSync(`/sys/block/${basename(this.#device)}/dev`, 'utf8').trim();
    const set = (name: string, limit: string | number): void =>
      fs.writeFileSync(join(this.#cgroup!, name), `${numbers} ${limit}`);
    if (!isCgroupV1()) return set('io.max', `wbps=${bytes ?? 'max'} wiops=${writes ?? 'max'}`);
    set('blkio.throttle.write_bps_device', bytes ?? 0);
    set('blkio.throttle.write_iops_device', writes ?? 0);
  }

  #mount(): void {
    // Without direct I/O, every byte would pass through the page cache twice.
    this.#device = run('losetup', '--find', '--show', '--direct-io=on', this.#image);
    try {
      run('mount', this.#device, this.mountPoint);
    } finally {
      // The device goes with its mount, also when that goes with the namespace of a killed run.
      run('losetup', '--detach', this.#device);
    }
  }

  /** A killed server keeps its files open until its writes have ended. */
  #unmount(): void {
    this.thaw();
    this.speedUp();
    for (let attempt = 1; ; attempt += 1) {
      try {
        run('umount', this.mountPoint);
        break;
      } catch (error) {
        if (attempt === unmountAttempts) throw error;
        run('sleep', '0.2');
      }
    }
  }
}

function cgroupParent(): string {
  return isCgroupV1() ? join(cgroupRoot, 'blkio') : cgroupRoot;
}

function isCgroupV1(): boolean {
  return fs.existsSync(join(cgroupRoot, 'blkio'));
}
