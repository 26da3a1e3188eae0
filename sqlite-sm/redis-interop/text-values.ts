// Converts between payloads of DUMP and values that consist of UTF-8 text, for CSV and JSON files.

import { Buffer, isUtf8 } from 'node:buffer';
import { firstVersions } from '../rdb/file-parts.js';
import { sealPayload } from '../rdb/footer.js';
import { ModuleReader, readModuleType } from '../rdb/module-values.js';
import { RdbReader } from '../rdb/reader.js';
import { valueTypes } from '../rdb/value-types.js';
import { RdbWriter } from '../rdb/writer.js';
import { definitionOfModuleValue, definitions } from '../types/registry.js';

export interface TextValue {
  readonly type: keyof typeof rdbTypes;
  /** One for a string or document. Fields alternate with values, and members with scores. */
  readonly texts: readonly string[];
}

const rdbTypes = {
  string: valueTypes.string,
  list: valueTypes.list,
  set: valueTypes.set,
  hash: valueTypes.hash,
  zset: valueTypes.sortedSet,
  json: valueTypes.module,
};
const typeNames = Object.keys(rdbTypes) as TextValue['type'][];
const jsonDefinition = definitions.find(({ type }) => type.name === 'ReJSON-RL')!;

/**
 * `contents`: a value of an RDB file that Holt wrote. Undefined for other types, binary data,
 * expiring hash fields and infinite scores.
 */
export function textValueOf(contents: Buffer): TextValue | undefined {
  const type = typeNames.find((name) => rdbTypes[name] === contents[0]);
  if (type === undefined) return undefined;
  const reader = new RdbReader(contents, 1);
  if (type === 'json') {
    if (definitionOfModuleValue(contents) !== jsonDefinition) return undefined;
    readModuleType(reader);
    return { type, texts: [new ModuleReader(reader).string().toString()] };
  }
  if (type !== 'string') reader.count();
  const texts: string[] = [];
  while (!reader.isAtEnd) {
    const bytes = reader.string();
    if (!isUtf8(bytes)) return undefined;
    texts.push(bytes.toString());
    if (type !== 'zset') continue;
    const score = reader.double();
    if (!Number.isFinite(score)) return undefined;
    texts.push(Object.is(score, -0) ? '-0' : String(score));
  }
  return { type, texts };
}

export function payloadOfTextValue({ type, texts }: TextValue): Buffer {
  if (type === 'json') return jsonDefinition.valueRead!.payloadOf(Buffer.from(texts[0]!));
  const writer = new RdbWriter();
  writer.byte(rdbTypes[type]);
  if (type === 'hash' || type === 'zset') writer.unsigned(texts.length / 2);
  else if (type !== 'string') writer.unsigned(texts.length);
  for (let at = 0; at < texts.length; at++) {
    if (type === 'zset' && at % 2 === 1) writer.double(Number(texts[at]));
    else writer.text(texts[at]!);
  }
  return sealPayload(writer.written, firstVersions.sortedSets);
}
