// Loads the server's bundle with the code that V8 compiled for it during the build
// (docs/decisions/runtime.md#bundles).
//
// V8 trusts a cache if its own version, its flags and the length of the source match, and may crash
// on a damaged one. So the file begins with a checksum of everything that the cache depends on.

import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import { basename } from 'node:path';
import { cachedDataVersionTag } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

/** Padded, because V8 copies a cache that is not aligned. */
const checksumBytes = 8;

/** Compiles a script of ASCII characters. A cache that is missing or does not match is ignored. */
export function loadScript(file: URL): Script {
  const source = fs.readFileSync(file);
  return compile(file, source, readCache(file, source));
}

export function writeCodeCache(file: URL): void {
  const source = fs.readFileSync(file);
  const code = compile(file, source, undefined).createCachedData();
  fs.writeFileSync(cacheOf(file), Buffer.concat([checksumOf(source, code), code]));
}

function compile(file: URL, source: Buffer, cachedData: Buffer | undefined): Script {
  // The cache stores this name for stack traces, and is installed in another directory.
  const filename = basename(file.pathname);
  return new Script(source.toString('latin1'), { filename, cachedData });
}

function readCache(file: URL, source: Buffer): Buffer | undefined {
  let cache: Buffer;
  try {
    cache = fs.readFileSync(cacheOf(file));
  } catch {
    return undefined;
  }
  const code = cache.subarray(checksumBytes);
  return checksumOf(source, code).equals(cache.subarray(0, checksumBytes)) ? code : undefined;
}

function checksumOf(source: Buffer, code: Buffer): Buffer {
  const { versions, platform, arch } = process;
  const runtime = JSON.stringify([versions.node, platform, arch, cachedDataVersionTag()]);
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32LE(crc32(code, crc32(source, crc32(runtime))));
  return checksum;
}

function cacheOf(file: URL): URL {
  return new URL(`${file.href}.cache`);
}
