// Bloom filters in RDB files and in payloads of DUMP, as values of a module:
//
//   │ items │ sub-filters │ options │ expansion │ sub-filter │ …
//
//   sub-filter   │ capacity │ error rate │ hashes │ bits per item │
//                │ bits │ exponent │ bytes │ items │

import { Buffer } from 'node:buffer';
import { pageBytes } from '../../keyspace/containers/byte-chunks.js';
import { firstVersions } from '../../rdb/file-parts.js';
import { ModuleReader, ModuleWriter } from '../../rdb/module-values.js';
import { MalformedRdbError, UnsupportedRdbError } from '../../rdb/rdb-errors.js';
import { valueTypes } from '../../rdb/value-types.js';
import type { RdbWriter } from '../../rdb/writer.js';
import type { ExportedValue, ExportSource } from '../shared/export.js';
import type { ValueReader } from '../shared/value-reader.js';
import { type BloomFilter, bloomType, type FilterBytes, readShape } from './bloom-filter.js';
import {
  itemCountOf,
  problemOf,
  problemTexts,
  type SubFilter,
  subFilterCountMax,
} from './shape.js';

/** Since RedisBloom 2.2. */
const encodingVersion = 4;
/** Between two pauses of an export. */
const sliceBytes = 64 * 1024;

const damaged = 'A Bloom filter is damaged';

export function loadFilter(source: ValueReader, version: number): BloomFilter {
  if (version !== encodingVersion) {
    throw new UnsupportedRdbError(
      `Bloom filters with encoding version ${version} are not supported`,
    );
  }
  const reader = new ModuleReader(source);
  const itemCount = reader.unsigned();
  const count = reader.unsigned();
  const options = reader.unsigned();
  const expansion = reader.unsigned();
  if (count > subFilterCountMax) throw new MalformedRdbError(damaged);
  const parts = Array.from({ length: count }, () => readSubFilter(reader));
  reader.end();
  const shape = { options, expansion, subFilters: parts.map(([subFilter]) => subFilter) };
  const problem = problemOf(shape, itemCount);
  if (problem === 'damaged') throw new MalformedRdbError(damaged);
  if (problem !== undefined) throw new UnsupportedRdbError(problemTexts[problem]);
  const filter = source.create(bloomType);
  filter.create(shape);
  for (const [at, start] of filter.shape.starts.entries()) filter.bytes.write(start, parts[at]![1]);
  filter.bytes.endChanges();
  return filter;
}

function readSubFilter(reader: ModuleReader): readonly [SubFilter, bits: Buffer] {
  const capacity = reader.unsigned();
  const errorRate = reader.double();
  const hashCount = reader.unsigned();
  const bitsPerItem = reader.double();
  const bitCount = reader.unsigned();
  const exponent = reader.unsigned();
  const bits = reader.string();
  const itemCount = reader.unsigned();
  const byteLength = bits.length;
  return [
    { byteLength, bitCount, hashCount, itemCount, capacity, errorRate, bitsPerItem, exponent },
    bits,
  ];
}

export function dumpFilter(writer: RdbWriter, filter: BloomFilter): number {
  writer.byte(valueTypes.module);
  for (const _ of writeFilter(writer, filter.bytes))
    filter.data.owner.budget.spendFor('dumpedSubFilter', 1);
  return firstVersions.modules;
}

/** A filter is read into memory as a whole. */
export function exportFilters({ database }: ExportSource): (filter: number) => ExportedValue {
  const pages = database.prepareRow<[number: number, page: Buffer]>(
    'SELECT number, name FROM elements WHERE collection = ? ORDER BY number DESC',
  );
  return (filter) => ({
    rdbType: valueTypes.module,
    version: firstVersions.modules,
    write(writer) {
      const [lastNumber] = pages.get(filter)!;
      const bytes = Buffer.alloc((lastNumber + 1) * pageBytes);
      for (const [number, page] of pages.iterate(filter)) page.copy(bytes, number * pageBytes);
      return writeFilter(writer, {
        numberAt: (start) => bytes.readDoubleLE(start),
        read: (start, length) => bytes.subarray(start, start + length),
      });
    },
  });
}

function* writeFilter(target: RdbWriter, bytes: FilterBytes): Generator<void, void, void> {
  const shape = readShape(bytes);
  const { subFilters, options, expansion, starts } = shape;
  const writer = new ModuleWriter(target, { name: bloomType.name, version: encodingVersion });
  for (const number of [itemCountOf(shape), subFilters.length, options, expansion]) {
    writer.unsigned(number);
  }
  for (const [at, each] of subFilters.entries()) {
    writer.unsigned(each.capacity);
    writer.double(each.errorRate);
    writer.unsigned(each.hashCount);
    writer.double(each.bitsPerItem);
    writer.unsigned(each.bitCount);
    writer.unsigned(each.exponent);
    writer.beginString(each.byteLength);
    for (let done = 0; done < each.byteLength; done += sliceBytes) {
      yield target.raw(
        bytes.read(starts[at]! + done, Math.min(sliceBytes, each.byteLength - done)),
      );
    }
    writer.unsigned(each.itemCount);
  }
  writer.end();
}
