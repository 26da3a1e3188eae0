// The string type, which also stores bitmaps and HyperLogLogs. keyspace/strings.ts has its values.
// https://redis.io/docs/latest/commands/?group=string

import { Buffer } from 'node:buffer';
import { stringType } from '../../base/type-codes.js';
import { firstVersions } from '../../rdb/file-parts.js';
import { valueTypes } from '../../rdb/value-types.js';
import type { TypeDefinition } from '../definition.js';
import { bitfieldCommands } from './commands/bitfields.js';
import { bitmapCommands } from './commands/bitmaps.js';
import { comparisonCommands } from './commands/comparisons.js';
import { floatCommands } from './commands/floats.js';
import { hyperLogLogCommands } from './commands/hyperloglogs.js';
import { increxCommands } from './commands/increx.js';
import { lcsCommands } from './commands/lcs.js';
import { stringRangeCommands } from './commands/ranges.js';
import { stringValueCommands } from './commands/values.js';
import { stringVariantCommands } from './commands/variants.js';
import { DamagedSketchError, isSketch, registerCount, Sketch } from './hyperloglog/sketch.js';

export const stringDefinition: TypeDefinition<Buffer> = {
  type: { code: stringType, name: 'string' },
  module: undefined,
  commands: [
    ...stringValueCommands,
    ...stringVariantCommands,
    ...stringRangeCommands,
    ...floatCommands,
    ...lcsCommands,
    ...comparisonCommands,
    ...increxCommands,
    ...bitmapCommands,
    ...bitfieldCommands,
    ...hyperLogLogCommands,
  ],
  rdbTypes: [valueTypes.string],
  load: (reader) => reader.string(),
  dump(writer, value) {
    writer.byte(valueTypes.string);
    writer.string(value);
    return firstVersions.keys;
  },
  comparedParts: (value, _nowMs, isReplicated) => [isReplicated ? registersOf(value) : value],
  verbatimWrites: 'append bitfield decr decrby getdel incr incrby mset pfadd setbit setrange',
  effectRules: {},
};

/** The bytes of a HyperLogLog depend on PFCOUNT and on `hll-sparse-max-bytes`. */
function registersOf(value: Buffer): Buffer {
  if (!isSketch(value)) return value;
  const registers = Buffer.alloc(registerCount);
  try {
    new Sketch(value, true, () => {}).mergeInto(registers);
  } catch (error) {
    if (error instanceof DamagedSketchError) return value;
    throw error;
  }
  return Buffer.concat([value.subarray(0, 4), registers]);
}
