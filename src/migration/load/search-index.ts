// `--index`: creates the index before the load, and checks it afterwards.

import type { AdminReply } from '../../cluster/index.js';
import { DirectoryError } from '../../disk/index.js';
import { fieldsOf } from '../../tooling/reply-fields.js';
import { counted } from '../export/index.js';
import { type Endpoint, isError } from '../import/endpoint.js';
import { reasonOf } from '../import/target.js';
import { quoted, type Report } from './report.js';

export interface SearchIndex {
  readonly name: string;
  readonly keyType: 'HASH' | 'JSON';
  readonly prefix: string;
  readonly schema: readonly string[];
  readonly language: string | undefined;
}

function commandOf({ name, keyType, prefix, schema, language }: SearchIndex): string[] {
  const options = ['ON', keyType, 'PREFIX', '1', prefix];
  if (language !== undefined) options.push('LANGUAGE', language);
  return ['FT.CREATE', name, ...options, 'SCHEMA', ...schema];
}

/** For the prompt of `holt cli` or redis-cli. */
export function commandText(index: SearchIndex): string {
  const quote = (word: string): string => {
    if (/^(\$\.)?[\p{L}\p{N}_.:-]+$/u.test(word)) return word;
    return /['\\\p{Cc}]/u.test(word) ? JSON.stringify(word) : `'${word}'`;
  };
  return commandOf(index).map(quote).join(' ');
}

/** Keeps an index that covers the keys, so that a load can be repeated. Throws `DirectoryError`. */
export async function createIndex(
  holt: Endpoint,
  index: SearchIndex,
  report: Report,
): Promise<void> {
  const name = quoted(index.name);
  const result = (await holt.attempt([commandOf(index)]))[0]!;
  if (!isError(result)) return;
  if (!result.message.includes('already exists')) {
    throw new DirectoryError(`Cannot create the index ${name}: ${reasonOf(result)}`);
  }
  const info = fieldsOf((await holt.call('FT.INFO', index.name)) as AdminReply);
  const { key_type: keyType, prefixes } = fieldsOf(info.index_definition!);
  const covers = (prefixes as AdminReply[]).some((each) => index.prefix.startsWith(String(each)));
  if (!covers || String(keyType) !== index.keyType) {
    throw new DirectoryError(
      `The index ${name} exists, and is for other keys. Choose another name, or use FT.DROPINDEX`,
    );
  }
  report.warn(`the index ${name} exists, and keeps its schema. FT.DROPINDEX removes it`);
}

/** Waits until the index is complete. Returns false if it lacks documents. */
export async function checkIndex(holt: Endpoint, name: string, report: Report): Promise<boolean> {
  report.progress.begin('indexing');
  const result = (await holt.attempt([['FT.INFO', name]]))[0]!;
  if (isError(result)) {
    report.warn(`cannot check the index ${quoted(name)}: ${reasonOf(result)}`);
    return false;
  }
  const info = fieldsOf(result as AdminReply);
  report.print(`the index ${quoted(name)} has ${counted(Number(info.num_docs), 'document')}`);
  const failures = Number(info.hash_indexing_failures);
  if (failures === 0) return true;
  const errors = fieldsOf(info['Index Errors']!);
  report.warn(
    `the index leaves out ${counted(failures, 'document')}, such as ` +
      `${quoted(String(errors['last indexing error key']))}: ${errors['last indexing error']}`,
  );
  return false;
}
