// Classifies errors: whether other replicas have them, too, and whether the file can be kept.

import { FatalMachineError } from '../base/errors.js';
import { PackageError } from '../base/lazy-package.js';
import { sqliteErrorCode } from './database.js';

/**
 * SQLite's errors that are caused by the statement and the state, and so are the same on every
 * replica.
 */
const deterministicCodes = /^SQLITE_(?:ERROR|CONSTRAINT|TOOBIG|MISMATCH|RANGE)(?:_|$)/;

/** V8 has no classes for these errors, only texts. */
const exhaustion = /^Maximum call stack size exceeded|allocation failed/;

/** Whether another replica, for example with more disk space or memory, may not have this error. */
function isResourceError(error: unknown): boolean {
  const sqliteCode = sqliteErrorCode(error);
  if (sqliteCode !== undefined) return !deterministicCodes.test(sqliteCode);
  if (!(error instanceof Error)) return false;
  if ('code' in error && error.code === 'ERR_MEMORY_ALLOCATION_FAILED') return true;
  return error instanceof RangeError && exhaustion.test(error.message);
}

/** Whether the replica must stop, even if only a read has met the error. */
export function isFatal(error: unknown): boolean {
  return error instanceof FatalMachineError || isResourceError(error);
}

/** Of Node.js: modules, native code, OpenSSL, and features that a build or an option leaves out. */
const environmentCodes =
  /MODULE_NOT_FOUND$|^ERR_(?:ACCESS_DENIED|CRYPTO_|DLOPEN_|FEATURE_|NO_|OSSL_|SYSTEM_|WORKER_)/;
/** V8 compiles a regular expression at its first use, which needs stack and memory. */
const engineTexts = [
  /^(?:WebAssembly\b|Out of memory|Failed to allocate memory|Digest method .*not supported)/,
  /^Invalid regular expression: .*(?:Stack overflow|stack size exceeded|too large|of memory)$/s,
];

/**
 * Whether another replica may not have this error, so that it must not become the result of a
 * logged command. Any other error is taken for a bug that all replicas have.
 */
export function isLocalFailure(error: unknown): boolean {
  if (isFatal(error) || error instanceof PackageError) return true;
  if (!(error instanceof Error)) return false;
  // In type-checked code, only a global that this process lacks is not defined.
  if (error instanceof ReferenceError && error.message.endsWith('is not defined')) return true;
  if ('syscall' in error) return true;
  if ('code' in error && environmentCodes.test(String(error.code))) return true;
  return engineTexts.some((text) => text.test(error.message)) || isLocalFailure(error.cause);
}

/**
 * Whether the error with which a machine has failed goes away with more memory or intact files. The
 * stack does not count, because it has the same size after every start.
 */
export function isRepairable(error: unknown): boolean {
  if (error instanceof FatalMachineError) return isRepairable(error.cause);
  return isLocalFailure(error) && !/stack (?:size|overflow)/i.test(String(error));
}

/** The state is made anew from the log and a snapshot, in tables of this version. */
export function isOutdated(error: unknown): boolean {
  return error instanceof FatalMachineError && error.code === 'outdated';
}

/**
 * The file can be opened, but lacks the expected tables or rows, for example because it was
 * truncated. It is a cache, so it is made anew.
 */
export function isOfOtherTables(error: unknown): boolean {
  const hasNoMeta = error instanceof FatalMachineError && error.code === 'resource';
  return hasNoMeta || sqliteErrorCode(error) === 'SQLITE_ERROR';
}

/** Whether the error, or one of its causes, says that the database file is damaged. */
export function isDamage(error: unknown): boolean {
  if (/^SQLITE_(?:CORRUPT|NOTADB)/.test(sqliteErrorCode(error) ?? '')) return true;
  return error instanceof Error && isDamage(error.cause);
}
