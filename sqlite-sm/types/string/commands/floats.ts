// INCRBYFLOAT. https://redis.io/docs/latest/commands/incrbyfloat/

import { Buffer } from 'node:buffer';
import type { Reply } from '../../../../resp/internal.js';
import { errorReply, errors } from '../../../../resp/internal.js';
import { addLongDoubles, formatLongDouble } from '../../../base/long-double.js';
import { stringType } from '../../../base/type-codes.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import { typeColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { textFlag } from '../../../memory/entries.js';
import { parseCharged } from '../../shared/long-doubles.js';

const notFinite = errorReply('ERR increment would produce NaN or Infinity');
const zero = Buffer.from('0');

/** The expiry does not change. */
function incrbyfloat(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const name = args[1] as Buffer;
  const head = keyspace.strings.findLength(name);
  if (head !== undefined && head[typeColumn] !== stringType) return errors.wrongType;
  const old = parseCharged(
    keyspace.budget,
    head === undefined ? zero : keyspace.strings.viewOf(head),
  );
  const increment = parseCharged(keyspace.budget, args[2] as Buffer);
  if (old === undefined || increment === undefined) return errors.notFloat;
  const sum = addLongDoubles(old, increment);
  if (sum === undefined) return notFinite;
  const text = Buffer.from(formatLongDouble(sum), 'latin1');
  keyspace.strings.putAs(textFlag, name, head, text);
  return text;
}

export const floatCommands = commandRows({ group: 'string' }, [
  {
    name: 'incrbyfloat',
    arity: 3,
    arguments: [arg.key(), arg.double('increment')],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'update')],
    since: '2.6.0',
    summary: 'Add an amount to a floating-point number.',
    complexity: 'O(1)',
    run: incrbyfloat,
  },
]);
