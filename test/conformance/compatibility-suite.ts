// Reads the third-party compatibility suite: the file cts.json of
// tair-opensource/compatibility-test-suite-for-redis. It is not part of this repository.

import fs from 'node:fs';
import { splitCommand } from './conformance-case.js';

/** A string is a simple or a bulk string, null any null; maps are flat lists. */
export type SuiteReply = string | number | null | readonly SuiteReply[];

export interface SuiteCase {
  readonly name: string;
  /** Position in the file: names are not unique. */
  readonly position: number;
  readonly commands: readonly (readonly Buffer[])[];
  readonly replies: readonly SuiteReply[];
  /** Compare lists after sorting: innermost ones each by itself. */
  readonly isSorted: boolean;
}

interface RawCase {
  readonly name: string;
  readonly command: readonly string[];
  readonly result: readonly SuiteReply[];
  readonly tags?: 'standalone' | 'cluster';
  readonly sort_result?: unknown;
  readonly command_binary?: unknown;
  readonly skipped?: unknown;
}

/**
 * Marked "standalone" because its runner's cluster client cannot send them; a cluster's node can.
 */
const worksOnOneNode = new Set([
  'randomkey',
  'scan',
  'keys',
  'move',
  'dbsize',
  'flushall',
  'flushdb',
  'multi',
  'exec',
  'discard',
  'watch',
  'unwatch',
]);

/** All cases for a single Redis, or for a node of a cluster, except those that the suite skips. */
export function readSuite(path: string, variant: 'standalone' | 'cluster'): SuiteCase[] {
  const raw = JSON.parse(fs.readFileSync(path, 'utf8')) as RawCase[];
  const fits = ({ name, tags = variant }: RawCase): boolean =>
    tags === variant ||
    (tags === 'standalone' && worksOnOneNode.has(name.split(' ')[0]!.toLowerCase()));
  return [...raw.entries()]
    .filter(([, each]) => each.skipped === undefined && fits(each))
    .map(([position, each]) => ({
      name: each.name,
      position,
      commands: each.command.map((line) =>
        each.command_binary === undefined
          ? splitCommand(line).map((arg) => Buffer.from(arg))
          : splitCommand(line).map((arg) => Buffer.from(unescaped(arg), 'latin1')),
      ),
      replies: each.result,
      isSorted: each.sort_result !== undefined,
    }));
}

const escapes: Record<string, string> = {
  n: '\n',
  r: '\r',
  t: '\t',
  a: '\x07',
  b: '\b',
};

function unescaped(line: string): string {
  return line.replace(/\\(?:x([0-9a-f]{2})|(.))/gis, (_, hex?: string, character?: string) =>
    hex === undefined
      ? (escapes[character!] ?? character!)
      : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}
