// Files, locks and free space of a server, and the thread that has the databases of its replicas.

export { bootId } from './boot-id.js';
export { availableMemoryBytes, cgroupCores } from './cgroup.js';
export { checkInThread } from './check-thread.js';
export { DirectoryError } from './directory-error.js';
export { lockDirectory, lockForReading } from './directory-lock.js';
export { diskSpace } from './disk-space.js';
export { connectToDiskThread, startDiskThread } from './disk-thread.js';
export { FetchThreads } from './fetch-threads.js';
export {
  copyFile,
  decodeText,
  firstLine,
  freeBytes,
  isObject,
  linesOf,
  machineFiles,
  readFileIfExists,
  readRequiredFile,
  unlessHidden,
  writeFileDurably,
} from './files.js';
export { collectGarbage, collectGarbageGradually } from './garbage.js';
export { mountId } from './mount-id.js';
export { makeScratch, type Scratch } from './scratch.js';
export { uncachedFiles } from './uncached-files.js';
export { belongsToVolume } from './volume-entries.js';
