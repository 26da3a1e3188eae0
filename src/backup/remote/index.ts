// Backups in a bucket (docs/object-storage.md). Commands load this folder on demand, outside the
// server's bundle, so it imports only `object-store/`.

export { decryptor, encryptor, openS3Store } from '../../object-store/index.js';
export { checkObjects, downloadBackup, openBackup } from './download.js';
export { hasAllObjects, isUploadOf, manifestName, readManifest } from './manifest.js';
export { checkIsUnused, uploadBackup } from './upload.js';
