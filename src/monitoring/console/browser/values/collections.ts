// A page of each type of collection, with the commands that change its elements.

import { bytesText, durationText } from '../../../page/wording.js';
import { type Bytes, shown } from '../bytes.js';
import { type Command, type Connection, chunks, type Reply } from '../connection.js';
import { pageSize } from '../scan.js';
import { idText } from '../stream-ids.js';
import { addition, change, deletion, textBytesMax } from './edits.js';
import { askEach, type PageRequest, rangeOf, type ValuePage } from './value-page.js';

/** A reply of HPEXPIRETIME. */
const noSuchField = -2;

async function scan(command: string, { connection, key, cursor }: PageRequest, ...rest: string[]) {
  const [next, names] = await connection.call<[string, Bytes[]]>(
    command,
    key,
    cursor,
    'COUNT',
    pageSize,
    ...rest,
  );
  return { names, next: next === '0' ? undefined : next };
}

export async function readHash(request: PageRequest): Promise<ValuePage> {
  const { connection, key } = request;
  const { names, next } = await scan('HSCAN', request, 'NOVALUES');
  const lengths = await askEach<number>('HSTRLEN', request, names);
  const small = names.filter((name) => lengths.get(name)! <= textBytesMax);
  const values = await askEach<Bytes | null>('HGET', request, small);
  const expiries =
    names.length === 0
      ? []
      : await connection.call<number[]>('HPEXPIRETIME', key, 'FIELDS', names.length, ...names);
  const rows = names.map((name, at) => {
    const [value, expiresMs] = [values.get(name), expiries[at]!];
    const set = (edited: Bytes) => [
      ['HSET', key, name, edited],
      ...keepExpiry(key, name, expiresMs),
    ];
    return {
      cells: [
        name,
        value ?? {
          note: value === null ? 'deleted' : `${bytesText(lengths.get(name)!)}, not loaded`,
        },
        {
          note: expiresMs > 0 ? `expires in ${durationText((expiresMs - Date.now()) / 1000)}` : '',
        },
      ],
      edits: [
        ...(typeof value === 'string' ? change(name, { Value: value }, set) : []),
        deletion('Delete', name, ['HDEL', key, name]),
      ],
    };
  });
  const add = addition(key, ['Field', 'Value'], (name, value) => ['HSET', key, name, value]);
  const inspect = async (watching: Connection, name: Bytes) => {
    const [expiresMs] = await watching.call<[number]>('HPEXPIRETIME', key, 'FIELDS', 1, name);
    if (expiresMs === noSuchField) return {};
    const kept = expiresMs > 0 ? ' It keeps its expiry time.' : '';
    return {
      question: `The field ${shown(name)} exists. Replace its value?${kept}`,
      commands: keepExpiry(key, name, expiresMs),
    };
  };
  const edits = [{ ...add, title: 'Set a field', inspect }];
  return { heads: ['Field', 'Value', ''], rows, next, edits };
}

/** HSET removes the expiry time of a field. */
function keepExpiry(key: Bytes, name: Bytes, expiresMs: number): Command[] {
  return expiresMs > 0 ? [['HPEXPIREAT', key, expiresMs, 'FIELDS', 1, name]] : [];
}

export async function readList({
  connection,
  key,
  cursor,
  length,
}: PageRequest): Promise<ValuePage> {
  const { first, last, next } = rangeOf(cursor, pageSize, length);
  // No command deletes by index, so the element first gets a value that no other has.
  const unique = crypto.getRandomValues(new Uint32Array(4)).join('-');
  const rows = (await connection.call<Bytes[]>('LRANGE', key, first, last)).map((value, at) => ({
    cells: [{ note: `${first + at}` }, value],
    edits: [
      ...change(`${key}[${first + at}]`, { Value: value }, (edited) => [
        ['LSET', key, first + at, edited],
      ]),
      deletion('Delete', value, ['LSET', key, first + at, unique], ['LREM', key, 1, unique]),
    ],
  }));
  const add = addition(key, ['Value'], (value) => ['RPUSH', key, value]);
  return { heads: ['Index', 'Value'], rows, next, edits: [add] };
}

export async function readSet(request: PageRequest): Promise<ValuePage> {
  const { key } = request;
  const { names, next } = await scan('SSCAN', request);
  const rows = names.map((member) => {
    const remove = ['SREM', key, member];
    // In this order the set is never empty, which would end its expiry.
    const replace = (edited: Bytes) => (edited === member ? [] : [['SADD', key, edited], remove]);
    const inspect = async (watching: Connection, edited: Bytes) =>
      edited !== member && (await watching.call('SISMEMBER', key, edited)) === 1
        ? { question: `The set has ${shown(edited)} already, so it will lose a member. Go on?` }
        : {};
    const changes = change(member, { Member: member }, replace);
    return {
      cells: [member],
      edits: [...changes.map((edit) => ({ ...edit, inspect })), deletion('Delete', member, remove)],
    };
  });
  const add = addition(key, ['Member'], (member) => ['SADD', key, member]);
  return { heads: ['Member'], rows, next, edits: [add] };
}

export async function readSortedSet({
  connection,
  key,
  cursor,
  length,
}: PageRequest): Promise<ValuePage> {
  const { first, last, next } = rangeOf(cursor, pageSize, length);
  const reply = await connection.call<Bytes[]>('ZRANGE', key, first, last, 'WITHSCORES');
  const set = (member: Bytes, score: Bytes) => ['ZADD', key, score.trim(), member];
  const rows = (chunks(reply, 2) as [Bytes, Bytes][]).map(([member, score]) => ({
    cells: [member, score],
    edits: [
      ...change(member, { Score: score }, (edited) => [set(member, edited)]),
      deletion('Delete', member, ['ZREM', key, member]),
    ],
  }));
  const inspect = async (watching: Connection, member: Bytes) => {
    const score = await watching.call<Bytes | null>('ZSCORE', key, member);
    return score === null
      ? {}
      : { question: `${shown(member)} has the score ${score}. Replace it?` };
  };
  return {
    heads: ['Member', 'Score'],
    rows,
    next,
    edits: [{ ...addition(key, ['Member', 'Score'], set), inspect }],
  };
}

export async function readStream({ connection, key, cursor }: PageRequest): Promise<ValuePage> {
  const from = cursor === '0' ? '+' : cursor;
  const entries = await connection.call<[string, Bytes[]][]>(
    'XREVRANGE',
    key,
    from,
    '-',
    'COUNT',
    pageSize + 1,
  );
  const rows = entries.slice(0, pageSize).map(([id, fields]) => {
    const more = fields.length / 2 - pageSize;
    return {
      cells: [
        { note: idText(id, '\n') },
        { pairs: chunks(fields.slice(0, 2 * pageSize), 2) },
        { note: more > 0 ? `and ${more} more` : '' },
      ],
      edits: [deletion('Delete', id, ['XDEL', key, id])],
    };
  });
  const add = addition(key, ['Field', 'Value'], (name, value) => ['XADD', key, '*', name, value]);
  return {
    heads: ['ID, newest first', 'Fields', ''],
    rows,
    next: entries[pageSize]?.[0],
    edits: [add],
  };
}

export async function readBloomFilter({ connection, key }: PageRequest): Promise<ValuePage> {
  const info = await connection.call<Reply[]>('BF.INFO', key);
  return {
    note: 'A Bloom filter cannot list its items.',
    heads: ['Property', 'Value'],
    rows: chunks(info, 2).map((pair) => ({ cells: pair.map(String) })),
    edits: [addition(key, ['Item'], (item) => ['BF.ADD', key, item])],
  };
}

export async function readSuggestions({
  connection,
  key,
  length,
}: PageRequest): Promise<ValuePage> {
  const texts = await connection.call<Bytes[]>('FT.SUGGET', key, '', 'MAX', pageSize);
  return {
    ...(length > texts.length && { note: `These ${texts.length} have the highest scores.` }),
    heads: ['Suggestion'],
    rows: texts.map((text) => ({
      cells: [text],
      edits: [deletion('Delete', text, ['FT.SUGDEL', key, text])],
    })),
    edits: [
      {
        ...addition(key, ['Suggestion', 'Score'], (text, score) => ['FT.SUGADD', key, text, score]),
        hint: 'If the suggestion exists, this replaces its score.',
      },
    ],
  };
}
