// INCREX: a counter with bounds and an expiry. https://redis.io/docs/latest/commands/increx/

import { Buffer } from 'node:buffer';
import {
  double,
  type ErrorReply,
  errorReply,
  errors,
  type Reply,
} from '../../../../resp/internal.js';
import { narrow, parseInteger } from '../../../base/integers.js';
import {
  addLongDoubles,
  formatLongDouble,
  infinite,
  type LongDouble,
  parseLongDouble,
} from '../../../base/long-double.js';
import { stringType } from '../../../base/type-codes.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { eventsOfEach } from '../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import { expiryColumn, typeColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { textFlag } from '../../../memory/entries.js';
import { expiryUnits, parseExpiry } from './values.js';

const infiniteIncrement = errorReply('ERR BYFLOAT increment cannot be Infinity');
const infiniteValue = errorReply('ERR value cannot be Infinity');
const crossedBounds = errorReply("ERR LBOUND can't be greater than UBOUND");
const enxAlone = errorReply('ERR ENX flag requires an expiration');
const infiniteStep = errorReply('ERR applied increment would be Infinity');
const overflow = errorReply('ERR applied increment would overflow');

/** Both kinds of number are long doubles here, whose mantissa holds any 64-bit integer. */
interface NumberKind {
  readonly min: LongDouble;
  readonly max: LongDouble;
  readonly expected: string;
  readonly steps: number;
  parse(text: Buffer): LongDouble | undefined;
  format(value: LongDouble): string;
  /** Undefined when it is out of range. */
  reply(text: string): Reply | undefined;
}

const integers: NumberKind = {
  min: { mantissa: -(2n ** 63n), exponent: 0 },
  max: { mantissa: 2n ** 63n - 1n, exponent: 0 },
  expected: 'an integer or out of range',
  steps: 200,
  parse(text) {
    const value = parseInteger(text);
    return value === undefined ? undefined : { mantissa: BigInt(value), exponent: 0 };
  },
  format: ({ mantissa, exponent }) => String(mantissa << BigInt(exponent)),
  reply: (text) => narrow(BigInt(text)),
};

const infinity: LongDouble = { mantissa: 1n, exponent: 16_384 };
const floatMax: LongDouble = { mantissa: 2n ** 64n - 1n, exponent: infinity.exponent - 64 };

const floats: NumberKind = {
  min: negate(floatMax),
  max: floatMax,
  expected: 'a valid float',
  // A short text such as 1e4900 has thousands of digits.
  steps: 45_000,
  parse(text) {
    const value = parseLongDouble(text);
    if (value !== infinite) return value;
    return String(text).startsWith('-') ? negate(infinity) : infinity;
  },
  format: formatLongDouble,
  reply: (text) => double(Number(text)),
};

function negate({ mantissa, exponent }: LongDouble): LongDouble {
  return { mantissa: -mantissa, exponent };
}

function isBelow(a: LongDouble, b: LongDouble): boolean {
  const shift = BigInt(a.exponent - b.exponent);
  return shift > 0n ? a.mantissa << shift < b.mantissa : a.mantissa < b.mantissa << -shift;
}

const switches = ['saturate', 'persist', 'enx'] as const;
const words = ['byint', 'byfloat', 'lbound', 'ubound', ...expiryUnits, ...switches] as const;
type Word = (typeof words)[number];
type Options = Partial<Record<Word, Buffer>>;
const exclusive: readonly (readonly Word[])[] = [
  ['byint', 'byfloat'],
  ['persist', ...expiryUnits],
  ['persist', 'enx'],
];

function parseOptions(args: readonly Buffer[]): Options | undefined {
  const options: Options = {};
  for (let at = 2; at < args.length; at++) {
    const word = words.find((each) => isWord(args[at]!, each));
    if (word === undefined || word in options) return undefined;
    const value = args[switches.some((each) => each === word) ? at : ++at];
    if (value === undefined) return undefined;
    options[word] = value;
  }
  const conflicts = exclusive.some((each) => each.filter((word) => word in options).length > 1);
  return conflicts ? undefined : options;
}

function parseNumber(kind: NumberKind, name: string, text: Buffer): LongDouble | ErrorReply {
  return kind.parse(text) ?? errorReply(`ERR ${name} is not ${kind.expected}`);
}

const zero = Buffer.from('0');
const one = Buffer.from('1');

function increx(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseOptions(args);
  if (options === undefined) return errors.syntax;
  const kind = options.byfloat ? floats : integers;
  keyspace.budget.spend(kind.steps);
  const increment = parseNumber(kind, 'Increment', options.byfloat ?? options.byint ?? one);
  if ('kind' in increment) return increment;
  if (increment.exponent === infinity.exponent) return infiniteIncrement;
  const lower = options.lbound ? parseNumber(kind, 'LBOUND', options.lbound) : kind.min;
  if ('kind' in lower) return lower;
  const upper = options.ubound ? parseNumber(kind, 'UBOUND', options.ubound) : kind.max;
  if ('kind' in upper) return upper;
  if (isBelow(upper, lower)) return crossedBounds;
  const unit = expiryUnits.find((each) => each in options);
  if (options.enx && unit === undefined) return enxAlone;
  const expiresMs = unit && parseExpiry({ unit, amount: options[unit]! }, keyspace.nowMs, 'increx');
  if (typeof expiresMs === 'object') return expiresMs;

  const name = args[1]!;
  const head = keyspace.findHead(name);
  if (head !== undefined && head[typeColumn] !== stringType) return errors.wrongType;
  const old = parseNumber(kind, 'value', head ? keyspace.strings.viewOf(head) : zero);
  if ('kind' in old) return old;
  if (old.exponent === infinity.exponent) return infiniteValue;
  // Formatting takes longer with more digits.
  keyspace.budget.spend(3 * (Math.abs(old.exponent) + Math.abs(increment.exponent)));
  let value = addLongDoubles(old, increment);
  if (value === undefined || isBelow(value, lower) || isBelow(upper, value)) {
    if (!options.saturate) return [kind.reply(kind.format(old))!, kind.reply('0')!];
    value = (value ? isBelow(value, lower) : increment.mantissa < 0n) ? lower : upper;
  }
  const difference = addLongDoubles(value, negate(old));
  if (difference === undefined || value.exponent === infinity.exponent) return infiniteStep;
  const applied = kind.reply(kind.format(difference));
  if (applied === undefined) return overflow;

  const text = kind.format(value);
  const hasExpiry = head !== undefined && head[expiryColumn] !== null;
  const newExpiry = options.enx && hasExpiry ? undefined : expiresMs;
  if (newExpiry === undefined || newExpiry > keyspace.nowMs) {
    keyspace.strings.putAs(kind === floats ? textFlag : 0, name, head, Buffer.from(text));
    if (newExpiry !== undefined || (options.persist && hasExpiry)) {
      keyspace.setExpiry(keyspace.findHead(name)!, newExpiry ?? null);
      keyspace.addEvent(name, options.persist ? 'persist' : 'expire');
    }
  } else if (head !== undefined) keyspace.remove(head);
  return [kind.reply(text)!, applied];
}

export const increxCommands = commandRows({ group: 'string', applyVersion: 11 }, [
  {
    name: 'increx',
    arity: -2,
    arguments: [
      arg.key(),
      arg.oneOf(
        'increment',
        [arg.double('float', { token: 'BYFLOAT' }), arg.integer('integer', { token: 'BYINT' })],
        arg.optional,
      ),
      arg.token('SATURATE', arg.optional),
      arg.string('lowerbound', { token: 'LBOUND', ...arg.optional }),
      arg.string('upperbound', { token: 'UBOUND', ...arg.optional }),
      arg.expiration('PERSIST'),
      arg.token('ENX', arg.optional),
    ],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'update')],
    since: '8.8.0',
    summary: 'Add to a number within bounds, and set its expiry.',
    complexity: 'O(1)',
    run: increx,
    keyEvents: eventsOfEach(({ args }, { isRemoved }) =>
      isRemoved ? [] : [parseOptions(args)?.byfloat ? 'incrbyfloat' : 'incrby'],
    ),
  },
]);
