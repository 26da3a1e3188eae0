// The continuous archive (README.md). It is never loaded in a server's process.

export { readUnexpired } from './expiry.js';
export { folderOf, openLocation } from './location.js';
export { isDamage, MissingKeyError, Objects } from './objects.js';
export { type Archive, openArchive } from './opening.js';
export { isFromStart, rangesOf } from './ranges.js';
export { replayArchive } from './replay.js';
export type { SourceCluster } from './replicas.js';
export { UploadLoop } from './upload-loop.js';
export { verifyObjects, verifyReplay } from './verification.js';
