// Vector sets in RDB files and in payloads of DUMP, as values of a module:
//
//   │ dimensions │ elements │ M × 256 + quantization │ flags │ projection │ element │ …
//
//   projection   │ input dimensions │ matrix │                       if the flags say so
//   element      │ name │ attributes, if the flags say so │ vector │ n │ n numbers │
//   numbers      │ id │ format × 2^24 + highest level │ level │ … │ range × 2^32 + norm │
//   level        │ k │ most links │ k ids │ in format 1: the worst link │
//
// Holt reads no links, and writes those of links.ts in format 0.

import { Buffer } from 'node:buffer';
import { vectorPrices } from '../../base/prices/types.js';
import type { Work } from '../../base/work.js';
import { firstVersions } from '../../rdb/file-parts.js';
import { ModuleReader, ModuleWriter } from '../../rdb/module-values.js';
import { MalformedRdbError, UnsupportedRdbError } from '../../rdb/rdb-errors.js';
import { valueTypes } from '../../rdb/value-types.js';
import type { RdbWriter } from '../../rdb/writer.js';
import type { ExportedValue, ExportSource } from '../shared/export.js';
import { assertElements, assertNew, type ValueReader } from '../shared/value-reader.js';
import { chainLinks, Links, linkSteps } from './links.js';
import { isSoundMatrix, isStandardMatrix, projectionSteps, standardRows } from './projection.js';
import {
  defaultEf,
  defaultM,
  type Header,
  headRowCount,
  isValidShape,
  matrixEntries,
  matrixEntriesMax,
  matrixTooLargeText,
  nameOf,
  quantizations,
  readHeader,
  type Shape,
} from './shape.js';
import { type VectorSet, vectorSetType } from './vector-set.js';
import { isSound, noAttributes, vectorEnd, vectorStart } from './vectors.js';

const encodingVersion = 0;
const flags = { projection: 1, attributes: 2 };
const elementFormatMax = 1;
/** Half the budget of a command. */
const linkStepsMax = 500_000_000;
/** With `linkedVector`. Every set that gets links must still fit into the budget. */
const linkPriceMax = 800_000_000;
/** A quarter of a second, which an entry takes longer for each Redis replica. */
const replicatedStepsMax = 25_000_000;

const damaged = (): Error => new MalformedRdbError('A vector set is damaged');
const newer = (): Error => new UnsupportedRdbError('This encoding of vector sets is not supported');

export function loadVectorSet(source: ValueReader, version: number): VectorSet {
  if (version !== encodingVersion) throw newer();
  const reader = new ModuleReader(source);
  const dimensions = reader.unsigned();
  const count = reader.unsigned();
  const options = reader.unsigned();
  const given = reader.unsigned();
  if (given > flags.projection + flags.attributes) throw newer();
  const isProjected = (given & flags.projection) !== 0;
  const standard = {
    dimensions,
    quantization: quantizations[options % 256]!,
    m: Math.floor(options / 256) || defaultM,
    ef: defaultEf,
    inputDimensions: isProjected ? reader.unsigned() : 0,
    hasMatrix: isProjected,
  };
  if (!isValidShape(standard)) throw damaged();
  if (matrixEntries(standard) > matrixEntriesMax) throw new UnsupportedRdbError(matrixTooLargeText);
  assertElements(count);
  const set = source.create(vectorSetType);
  const { budget } = set.data.owner;
  const matrix = isProjected ? reader.string() : undefined;
  if (matrix !== undefined && !isSoundMatrix(standard, matrix)) throw damaged();
  budget.spend(projectionSteps(standard, budget));
  const hasMatrix = matrix !== undefined && !isStandardMatrix(standard, matrix);
  const shape = { ...standard, hasMatrix };
  set.create(shape, hasMatrix ? matrix : undefined);
  for (let left = count; left > 0; left--) {
    const name = reader.string();
    const attributes = given & flags.attributes ? reader.string() : noAttributes;
    const vector = reader.string();
    const numberCount = reader.unsigned();
    if (vectorStart + vector.length !== vectorEnd(shape) || numberCount < 5) throw damaged();
    reader.unsigned();
    if (reader.unsigned() >= (elementFormatMax + 1) * 2 ** 24) throw newer();
    for (let at = 3; at < numberCount; at++) reader.unsigned();
    budget.spend(
      vectorPrices.rdbElement + vectorPrices.rdbNumber * numberCount + Math.ceil(dimensions / 8),
    );
    const value = Buffer.concat([Buffer.alloc(vectorStart), vector, attributes]);
    value.writeBigUInt64LE(reader.bits());
    // Redis writes whatever is in its memory as the range of other vectors.
    if (shape.quantization !== 'int8') value.writeFloatLE(0, 4);
    if (!isSound(shape, value))
      throw new UnsupportedRdbError('Vectors with infinity or NaN are not supported');
    assertNew(set.find(name) === undefined);
    set.put(name, value, undefined);
  }
  reader.end();
  return set;
}

type Row = readonly [name: Uint8Array, value: Uint8Array];

/** A set, whether it is a key or comes from a snapshot. */
interface Contents {
  readonly header: Header;
  readonly matrix: Uint8Array | undefined;
  readonly count: number;
  rows(): Iterable<Row>;
}

function* rowsOf({ view }: VectorSet): Generator<Row, void, void> {
  const pageLength = 256;
  for (let from = 0; ;) {
    const page: Row[] = [];
    view.walk(from, ({ number, name, value }) => {
      from = number + 1;
      return page.push([name, value!]) < pageLength;
    });
    yield* page;
    if (page.length < pageLength) return;
  }
}

/** For DUMP. `holt compare` needs it also for a set whose links would exceed the budget. */
export function dumpWithinBudget(writer: RdbWriter, set: VectorSet): number {
  const { shape, count } = set.view;
  const isChained = count * linkSteps(shape) > linkStepsMax;
  const { budget } = set.data.owner;
  const steps = count * (isChained ? vectorPrices.chainedElement : linkSteps(shape));
  budget.spend(projectionSteps(shape, budget) + steps);
  if (!isChained) budget.spend(Math.min(budget.prices.linkedVector * count, linkPriceMax - steps));
  return dumpVectorSet(writer, set, isChained);
}

/** For a Redis replica. If this throws, the replica gets the set with a new snapshot. */
export function dumpForReplica(writer: RdbWriter, set: VectorSet): number {
  const { shape, count } = set.view;
  if (count * linkSteps(shape) > replicatedStepsMax)
    throw new Error('its vector set is too large, and goes with the next snapshot');
  return dumpVectorSet(writer, set, false);
}

function dumpVectorSet(writer: RdbWriter, set: VectorSet, isChained: boolean): number {
  const { header, matrix, count } = set.view;
  const contents = { header, matrix, count, rows: () => rowsOf(set) };
  const { budget } = set.data.owner;
  const links = isChained ? undefined : new Links(header, count);
  for (const _ of links?.build(() => valuesOf(rowsOf(set))) ?? [])
    budget.noteWork(vectorPrices.rdbElement);
  writer.byte(valueTypes.module);
  for (const _ of writeSet(writer, contents, links)) budget.noteWork(vectorPrices.rdbElement);
  return firstVersions.modules;
}

/** It keeps the links of a set in memory, and reads its vectors twice. */
export function exportVectorSets({ database }: ExportSource): (set: number) => ExportedValue {
  const from = 'FROM elements WHERE collection = ? AND number';
  const valueAt = database.prepareColumn<Buffer>(`SELECT value ${from} = ?`);
  const countAfter = database.prepareColumn<number>(`SELECT count(*) ${from} > ?`);
  const rowsAfter = database.prepareRow<Row>(`SELECT name, value ${from} > ? ORDER BY number`);
  return (set) => {
    let contents: Contents;
    let links: Links;
    return {
      rdbType: valueTypes.module,
      version: firstVersions.modules,
      prepare() {
        const header = readHeader(valueAt.get(set, 1)!);
        contents = {
          header,
          matrix: header.hasMatrix ? valueAt.get(set, 2)! : undefined,
          count: countAfter.get(set, headRowCount(header))!,
          rows: () => rowsAfter.iterate(set, headRowCount(header)),
        };
        links = new Links(header, contents.count);
        return links.build(() => valuesOf(contents.rows()));
      },
      write: (writer) => writeSet(writer, contents, links),
    };
  };
}

/** Without `links`, the elements form a chain. */
function* writeSet(target: RdbWriter, contents: Contents, links: Links | undefined): Work {
  const { header, matrix, count, rows } = contents;
  const writer = new ModuleWriter(target, { name: vectorSetType.name, version: encodingVersion });
  const isProjected = header.inputDimensions > 0;
  const hasAttributes = header.attributeCount > 0;
  writer.unsigned(header.dimensions);
  writer.unsigned(count);
  writer.unsigned(256 * header.m + quantizations.indexOf(header.quantization));
  writer.unsigned((isProjected ? flags.projection : 0) + (hasAttributes ? flags.attributes : 0));
  if (isProjected) {
    writer.unsigned(header.inputDimensions);
    writer.beginString(4 * matrixEntries(header));
    for (const part of matrix === undefined ? standardRows(header) : [matrix]) {
      target.raw(part);
      yield;
    }
  }
  const end = vectorEnd(header);
  let element = 0;
  for (const [name, value] of rows()) {
    writer.string(nameOf(name));
    if (hasAttributes) writer.string(value.subarray(end));
    writer.string(value.subarray(vectorStart, end));
    const levels = links?.of(element) ?? chainLinks(element, count);
    writeLinks(writer, header, ++element, levels);
    writer.unsigned((value as Buffer).readBigUInt64LE(0));
    yield;
  }
  writer.end();
}

function* valuesOf(rows: Iterable<Row>): Generator<Uint8Array, void, void> {
  for (const [, value] of rows) yield value;
}

function writeLinks(writer: ModuleWriter, { m }: Shape, id: number, levels: Uint32Array[]): void {
  writer.unsigned(levels.reduce((sum, { length }) => sum + 2 + length, 3));
  writer.unsigned(id);
  writer.unsigned(levels.length - 1);
  for (const [level, neighbours] of levels.entries()) {
    writer.unsigned(neighbours.length);
    writer.unsigned(level === 0 ? 2 * m : m);
    for (const neighbour of neighbours) writer.unsigned(neighbour);
  }
}
