// The libraries that `scripts/bundle-libraries.ts` copies into the package.

import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type * as S3 from '@aws-sdk/client-s3';
import type * as Age from 'age-encryption';

export const s3Exports = [
  'S3Client',
  'AbortMultipartUploadCommand',
  'CompleteMultipartUploadCommand',
  'CreateMultipartUploadCommand',
  'DeleteObjectCommand',
  'GetObjectCommand',
  'HeadObjectCommand',
  'ListMultipartUploadsCommand',
  'ListObjectsV2Command',
  'PutObjectCommand',
  'UploadPartCommand',
] as const;
export const ageExports = ['Decrypter', 'Encrypter'] as const;

const require = createRequire(import.meta.url);

export function loadS3(): Pick<typeof S3, (typeof s3Exports)[number]> {
  return require(fileURLToPath(new URL('../../bundles/s3.cjs', import.meta.url)));
}

export function loadAge(): Pick<typeof Age, (typeof ageExports)[number]> {
  return require(fileURLToPath(new URL('../../bundles/age.cjs', import.meta.url)));
}
