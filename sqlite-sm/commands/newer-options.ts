// Options that Redis 8 and Valkey 9 have added to older commands. Below their apply version a
// command must give the error that earlier releases give.

import { redis88ApplyVersion, redis88FixesApplyVersion } from '../schema.js';

export function hasNewerOptions({ applyVersion }: { readonly applyVersion: number }): boolean {
  return applyVersion >= redis88ApplyVersion;
}

/** For `applyVersionFor`. A key or value that only looks like such an option must not count. */
export function newerVersionIf(usesNewerOption: boolean): number {
  return usesNewerOption ? redis88ApplyVersion : 1;
}

/** Whether commands take options in the further orders of these servers, and answer as they do. */
export function hasRedis88Fixes({ applyVersion }: { readonly applyVersion: number }): boolean {
  return applyVersion >= redis88FixesApplyVersion;
}

/** As `newerVersionIf`, for a form that needs `hasRedis88Fixes`. */
export function fixesVersionIf(needsFixes: boolean): number {
  return needsFixes ? redis88FixesApplyVersion : 1;
}
