// The real files.
//
// Writes that cover whole blocks, such as the log's frames and the zeros of its new segments,
// bypass the page cache (O_DIRECT). Their bytes are read again only after a restart or by a
// follower that is far behind, and copying them into the cache is most of the cost of a log write:
// a new segment takes twice its size in fresh pages from the kernel, which evict pages of the
// database. The kernel requires that memory, offset and length are aligned, so the bytes are copied
// once into a buffer that is aligned. The page cache would have made that copy, too.
//
// This is an optimisation, and nothing depends on it. Where the file system refuses, or all aligned
// buffers are in use, or the write is larger than one of them, the write goes through the page
// cache. Both ways return when the data is on the disk, if the file was opened for that, and the
// kernel keeps both views of the file consistent.
//
// O_DSYNC is trusted on Linux only. On macOS it leaves the data in the drive's cache, so on other
// systems each durable write is followed by `fdatasync`, which libuv makes an F_FULLFSYNC there.

import fs from 'node:fs';
import { dirname } from 'node:path';
import type { Done, FileHandle, FileStat, Files, OpenMode } from './effects.js';
import { nodeDescriptors } from './nodejs-descriptors.js';
import { nodeThreadPool } from './nodejs-thread-pool.js';

/** Throws on Windows, where a directory cannot be synced: a power loss could undo a new file. */
function checkPlatform(): void {
  if (process.platform !== 'win32') return;
  throw new Error(
    'Cannot store data on Windows, which cannot make file names durable. Use WSL 2 or a container',
  );
}

const openFlags: Record<OpenMode, number> = {
  read: fs.constants.O_RDONLY,
  create: fs.constants.O_RDWR | fs.constants.O_CREAT | fs.constants.O_EXCL,
  durable: fs.constants.O_RDWR | fs.constants.O_DSYNC,
};

/** The same for a second descriptor of an existing file; zero on systems without direct writes. */
const directFlags: Record<OpenMode, number> = {
  read: 0,
  create: fs.constants.O_RDWR | (fs.constants.O_DIRECT ?? 0),
  durable: fs.constants.O_RDWR | fs.constants.O_DSYNC | (fs.constants.O_DIRECT ?? 0),
};

/**
 * Without `statx`, as on old kernels and in some sandboxes, Node reports the time of the last
 * change as the time of birth. `/proc`, which has no birth times, then seems to have one, too.
 */
const hasBirthTimes = !fs.statSync('/proc/self', { throwIfNoEntry: false })?.birthtimeMs;

/** Runs an operation other than a durable write when the thread pool has room for it. */
function inPool(done: Done, operation: (done: (error?: Error | null) => void) => void): void {
  nodeThreadPool().run('files', (release) =>
    operation((error) => {
      release();
      done(error ?? undefined);
    }),
  );
}

export const nodeFiles: Files = {
  stat(path): FileStat | undefined {
    const stat = fs.statSync(path, { throwIfNoEntry: false });
    if (stat === undefined) return undefined;
    return {
      device: stat.dev,
      inode: stat.ino,
      birthMs: hasBirthTimes ? stat.birthtimeMs : 0,
      byteLength: stat.size,
    };
  },
  list: (directory) => fs.readdirSync(directory),
  makeDirectory(path) {
    checkPlatform();
    const created = fs.mkdirSync(path, { recursive: true });
    if (created === undefined) return;
    // From the first created directory's parent down, so that the whole path survives.
    for (let at = path; at.length >= dirname(created).length; at = dirname(at)) {
      nodeFiles.syncDirectorySync(at);
      if (at === dirname(at)) break;
    }
  },
  createDirectory: (path) => fs.mkdirSync(path),
  open(path, mode) {
    if (mode === 'read') return new NodeFile(path, mode);
    checkPlatform();
    const needsFlush = mode === 'durable' && process.platform !== 'linux';
    return needsFlush ? new FlushedFile(path) : new NodeFile(path, mode);
  },
  rename: (source, target) => fs.renameSync(source, target),
  renameInBackground(source, target, done) {
    inPool(done, (end) => fs.rename(source, target, end));
  },
  remove: (path) => fs.unlinkSync(path),
  removeLarge: (path, done) => inPool(done, (end) => fs.unlink(path, end)),
  removeTreeSync: (path) => fs.rmSync(path, { recursive: true, force: true }),
  removeTree(path, done) {
    inPool(done, (end) => fs.rm(path, { recursive: true, force: true }, end));
  },
  syncDirectorySync(directory) {
    const descriptor = fs.openSync(directory, fs.constants.O_RDONLY);
    try {
      fs.fsyncSync(descriptor);
    } finally {
      fs.closeSync(descriptor);
    }
  },
  syncDirectory(directory, done) {
    inPool(done, (end) => {
      fs.open(directory, fs.constants.O_RDONLY, (openError, descriptor) => {
        if (openError !== null) return end(openError);
        fs.fsync(descriptor, (error) => {
          fs.closeSync(descriptor);
          end(error);
        });
      });
    });
  },
};

class NodeFile implements FileHandle {
  protected readonly descriptor: number;
  readonly #isDurable: boolean;
  /**
   * For writes of whole blocks past the page cache. Undefined where the file system does not
   * support them.
   */
  #direct: number | undefined;
  #isDirectRefused = false;

  constructor(path: string, mode: OpenMode) {
    this.descriptor = fs.openSync(path, openFlags[mode], 0o600);
    this.#isDurable = mode === 'durable';
    this.#direct = openDirect(path, directFlags[mode]);
    nodeDescriptors.count(this.#direct === undefined ? 1 : 2);
  }

  readSync(target: Buffer, position: number): number {
    let done = 0;
    while (done < target.length) {
      const read = fs.readSync(
        this.descriptor,
        target,
        done,
        target.length - done,
        position + done,
      );
      if (read === 0) break;
      done += read;
    }
    return done;
  }

  read(target: Buffer, position: number, done: Done): void {
    if (target.length === 0) return done(undefined);
    inPool(done, (end) => this.#read(target, position, end));
  }

  #read(target: Buffer, position: number, done: Done): void {
    const step = (offset: number): void => {
      if (offset === target.length) return done(undefined);
      const rest = target.length - offset;
      fs.read(this.descriptor, target, offset, rest, position + offset, (error, read) => {
        if (error !== null) return done(error);
        if (read === 0) return done(new Error('the file ends too early'));
        step(offset + read);
      });
    };
    step(0);
  }

  writeSync(source: Buffer, position: number): void {
    for (let done = 0; done < source.length;) {
      done += fs.writeSync(this.descriptor, source, done, source.length - done, position + done);
    }
  }

  write(sources: readonly Buffer[], position: number, done: Done): void {
    if (!this.#isDurable) return inPool(done, (end) => this.writeNow(sources, position, end));
    nodeThreadPool().write(
      (release) =>
        this.writeNow(sources, position, (error) => {
          release();
          done(error);
        }),
      { descriptor: this.descriptor, sources, position },
      done,
    );
  }

  protected writeNow(sources: readonly Buffer[], position: number, done: Done): void {
    const total = sources.reduce((sum, source) => sum + source.length, 0);
    const areWholeBlocks = position % blockBytes === 0 && total % blockBytes === 0;
    if (
      this.#direct !== undefined &&
      !this.#isDirectRefused &&
      areWholeBlocks &&
      total > 0 &&
      total <= alignedBytes
    ) {
      const aligned = takeAligned();
      if (aligned !== undefined) {
        return this.#writeDirect(this.#direct, sources, aligned, position, done);
      }
    }
    this.#writeCached(sources, total, position, done);
  }

  #writeDirect(
    descriptor: number,
    sources: readonly Buffer[],
    aligned: Buffer,
    position: number,
    done: Done,
  ): void {
    let total = 0;
    for (const source of sources) total += source.copy(aligned, total);
    // No view of the used part: V8 makes views of resizable buffers slowly.
    fs.write(descriptor, aligned, 0, total, position, (error, written) => {
      freeAligned!.push(aligned);
      if (error === null && written === total) return done(undefined);
      if (error !== null && error.code !== 'EINVAL') return done(error);
      // The write was refused, or was short because the disk is nearly full. The write through the
      // page cache succeeds, or reports what is wrong. The descriptor stays open until the file is
      // closed, because another write may be under way in it.
      if (error !== null) this.#isDirectRefused = true;
      this.#writeCached(sources, total, position, done);
    });
  }

  #writeCached(sources: readonly Buffer[], total: number, position: number, done: Done): void {
    if (sources.length === 1) return this.#writeOne(sources[0]!, position, done);
    fs.writev(this.descriptor, sources as Buffer[], position, (error, written) => {
      if (error !== null) return done(error);
      if (written === total) return done(undefined);
      // The write was short because the disk is nearly full. Writing the rest reports what is
      // wrong.
      this.#writeOne(Buffer.concat(sources).subarray(written), position + written, done);
    });
  }

  #writeOne(source: Buffer, position: number, done: Done): void {
    fs.write(this.descriptor, source, 0, source.length, position, (error, written) => {
      if (error !== null) return done(error);
      if (written === source.length) return done(undefined);
      if (written === 0) return done(new Error('nothing could be written'));
      this.#writeOne(source.subarray(written), position + written, done);
    });
  }

  syncSync(): void {
    fs.fsyncSync(this.descriptor);
  }

  sync(done: Done): void {
    inPool(done, (end) => fs.fsync(this.descriptor, end));
  }

  closeSync(): void {
    this.#closeDirect();
    fs.closeSync(this.descriptor);
    nodeDescriptors.count(-1);
  }

  #closeDirect(): void {
    if (this.#direct === undefined) return;
    fs.closeSync(this.#direct);
    nodeDescriptors.count(-1);
    this.#direct = undefined;
  }
}

/** A durable file where O_DSYNC does not flush the drive. */
class FlushedFile extends NodeFile {
  constructor(path: string) {
    super(path, 'durable');
  }

  override writeSync(source: Buffer, position: number): void {
    super.writeSync(source, position);
    fs.fdatasyncSync(this.descriptor);
  }

  protected override writeNow(sources: readonly Buffer[], position: number, done: Done): void {
    super.writeNow(sources, position, (error) => {
      if (error !== undefined) return done(error);
      fs.fdatasync(this.descriptor, (syncError) => done(syncError ?? undefined));
    });
  }
}

function openDirect(path: string, flags: number): number | undefined {
  if (fs.constants.O_DIRECT === undefined || flags === 0) return undefined;
  try {
    return fs.openSync(path, flags);
  } catch (error) {
    // File systems without direct writes, such as tmpfs, answer EINVAL. The others mean that
    // descriptors have run out.
    if (['EINVAL', 'EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code!)) {
      return undefined;
    }
    throw error;
  }
}

// ------------------------------------------------------------------------------ aligned memory

/** A multiple of every device's logical block size. */
const blockBytes = 4096;
/** The largest direct write. It holds the entries that were deferred for a follower. */
const alignedBytes = 2 * 1024 * 1024;
/**
 * Direct writes of one process at a time: a log write and a new segment for each of a few groups.
 */
const alignedCount = 4;
/**
 * Allocated at the first use, as resizable buffers: V8 gives those pages of their own, while others
 * come from malloc and may begin anywhere.
 */
let freeAligned: Buffer[] | undefined;

/** The type declarations have it only from ES2024 on, but every supported Node has it. */
const ResizableBuffer = ArrayBuffer as unknown as new (
  byteLength: number,
  options: { readonly maxByteLength: number },
) => ArrayBuffer;

function takeAligned(): Buffer | undefined {
  if (freeAligned === undefined) {
    const byteLength = alignedBytes * alignedCount;
    const buffer = new ResizableBuffer(byteLength, { maxByteLength: byteLength });
    freeAligned = Array.from({ length: alignedCount }, (_, at) =>
      Buffer.from(buffer, at * alignedBytes, alignedBytes),
    );
  }
  return freeAligned.pop();
}
