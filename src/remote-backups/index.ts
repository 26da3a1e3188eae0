// Backups in a bucket (docs/object-storage.md). Commands load this folder on demand, outside the
// server's bundle, so it imports only `object-store/`.

export { decryptor, encryptor, openS3Store } from '../object-store/index.js';
export { checkObjects, downloadBackup, openBackup, type RemoteBackup } from './download.js';
export {
  hasAllObjects,
  isUploadOf,
  type Manifest,
  manifestName,
  readManifest,
} from './manifest.js';
export { checkIsUnused, uploadBackup } from './upload.js';
