// Recognizes addresses where a path is expected. To the file system, `s3://bucket/today` is a valid
// relative path, so a backup would silently stay on the local disk.

import { resolve } from 'node:path';
import { fieldOf, optionRows, type ServerOptions } from './options.js';

const addressForms = [
  // A URL, also after its slashes were merged, or host:/path as for scp and NFS.
  /^[^/]+:\//,
  // user@host:path
  /^[\w.-]+@([a-z][\w.-]*|\d+(\.\d+){3}):(?!\d\d)/i,
  // host:port. Two digits are more likely part of a time, as in `backup-12:30`.
  /^(localhost|[\w-]+(\.[\w-]+)+|\[[\da-f:]+\]):\d{3,5}(\/|$)/i,
  // Object stores, as restic, rclone and AWS name them.
  /^(s3|gs|gcs|b2|azure|swift|sftp|rclone|arn):/i,
];

/** Never true for a path that begins with `/` or `./`. */
export function looksLikeAddress(path: string): boolean {
  return addressForms.some((form) => form.test(path));
}

export interface BucketAddress {
  readonly bucket: string;
  /** Empty, or ends with a slash. */
  readonly prefix: string;
}

/** Undefined unless the text is `s3://bucket` with an optional path, and nothing else. */
export function bucketAddressOf(text: string): BucketAddress | undefined {
  const [, bucket, path = ''] = /^s3:\/\/(\w[\w.-]*)(?:\/([^?#\\\p{Cc}]*))?$/u.exec(text) ?? [];
  const prefix = path === '' || path.endsWith('/') ? path : `${path}/`;
  // Providers differ in how they treat empty segments, `.` and `..`.
  return bucket === undefined || /(^|\/)\.{0,2}\//.test(prefix) ? undefined : { bucket, prefix };
}

/** Whether a backup can be there: at a local path, or in a bucket. */
export function isBackupLocation(text: string): boolean {
  return !looksLikeAddress(text) || bucketAddressOf(text) !== undefined;
}

/** Hides an address that is refused anyway, if it may contain a password. */
export function redactAddress(text: string): string {
  if (isBackupLocation(text)) return text;
  return text.replace(/^([^:]*):.*[:@?#].*/s, '$1://(redacted)');
}

export function notABackupLocationText(option: string): string {
  return (
    `${option} takes a path on this machine, or s3://bucket/path without credentials, port or ` +
    'query. If a local path really has this name, begin it with ./'
  );
}

/** Makes a path absolute, but leaves an address recognizable. */
export function resolveUnlessAddress(directory: string, path: string): string {
  return looksLikeAddress(path) ? path : resolve(directory, path);
}

/** It does not quote the address, which may contain a password. */
export function notAPathText(option: string): string {
  return (
    `${option} takes a path on this machine, not an address. ` +
    'If a local path really has this name, begin it with ./'
  );
}

/** The names of the options that take a path, but were given an address. */
export function optionsWithAddresses(options: ServerOptions): string[] {
  return [...optionRows.keys()]
    .filter((name) => /(dir|file|hook)$/.test(name))
    .filter((name) => name !== 'backup-dir' || !isBackupLocation(options.backupDir))
    .filter((name) => looksLikeAddress(String(options[fieldOf(name) as keyof ServerOptions])));
}
