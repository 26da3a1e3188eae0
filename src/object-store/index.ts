// S3-compatible storage, with compression and encryption
// (docs/decisions/backups.md#object-storage).
//
// This folder imports nothing else of Holt, and is never loaded in a server's process.

export { BucketLock } from './bucket-lock.js';
export { DirectoryStore, type SpaceCheck } from './directory-store.js';
export { type Cipher, compress, decompress, decryptor, encryptor } from './encoding.js';
export { ageExports, s3Exports } from './libraries.js';
export {
  type Chunks,
  type ObjectStore,
  ObjectStoreError,
  putJson,
  readJson,
  type StoredObject,
} from './object-store.js';
export { mapConcurrently, partsOf } from './parts.js';
export { openS3Store } from './s3-store.js';
