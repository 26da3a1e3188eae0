// The end of a dump. DUMP and FUNCTION DUMP write it, and RESTORE and FUNCTION RESTORE check it:
//
//   contents … │ u16 version of the format │ u64 CRC-64 of all that stands before
//
// Both numbers have the lowest byte first. A checksum of zero says that there is none.

import { Buffer } from 'node:buffer';
import { errorReply } from '../../resp/internal.js';
import { applyVersionMax, featureVersions } from '../base/versions.js';
import { Crc64 } from './crc64.js';
import {
  isNewerValkeyVersion,
  isRedis8Version,
  redis74Version,
  valkeyVersion,
} from './value-types.js';

const versionBytes = 2;
const checksumBytes = 8;
const noChecksum = Buffer.alloc(checksumBytes);

export const payloadRefused = errorReply('ERR DUMP payload version or checksum are wrong');

/** `version`: the lowest version of the format that has everything in `contents`. */
export function sealPayload(contents: Uint8Array, version: number): Buffer {
  const payload = Buffer.allocUnsafe(contents.length + versionBytes + checksumBytes);
  payload.set(contents);
  payload.writeUInt16LE(version, contents.length);
  const checksumAt = contents.length + versionBytes;
  payload.set(new Crc64().add(payload.subarray(0, checksumAt)).bytes, checksumAt);
  return payload;
}

/** The contents, as a view; undefined when the payload is to be answered with `payloadRefused`. */
export function openPayload(payload: Buffer, applyVersion = applyVersionMax): Buffer | undefined {
  const checksumAt = payload.length - checksumBytes;
  const versionAt = checksumAt - versionBytes;
  if (versionAt < 0 || !isKnownVersion(payloadVersion(payload))) return undefined;
  if (applyVersion < applyVersionOfPayload(payload)) return undefined;
  const checksum = payload.subarray(checksumAt);
  const isWhole =
    checksum.equals(noChecksum) ||
    checksum.equals(new Crc64().add(payload.subarray(0, checksumAt)).bytes);
  return isWhole ? payload.subarray(0, versionAt) : undefined;
}

/** The payload must have a footer. */
export function payloadVersion(payload: Buffer): number {
  return payload.readUInt16LE(payload.length - checksumBytes - versionBytes);
}

/** The lowest apply version at which a group accepts the payload's version of the format. */
export function applyVersionOfPayload(payload: Buffer | undefined): number {
  if (payload === undefined || payload.length < versionBytes + checksumBytes) return 1;
  const version = payloadVersion(payload);
  if (isNewerValkeyVersion(version)) return featureVersions.valkey92Payloads;
  return isRedis8Version(version) ? featureVersions.redis8Payloads : 1;
}

/** Whether files and payloads of this version can be read. */
export function isKnownVersion(version: number): boolean {
  const isOfValkey = version === valkeyVersion || isNewerValkeyVersion(version);
  return isOfValkey || version <= redis74Version || isRedis8Version(version);
}
