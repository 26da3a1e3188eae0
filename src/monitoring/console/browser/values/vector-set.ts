// A page of a vector set: its elements by name, or those nearest to a vector.

import { type Bytes, shown } from '../bytes.js';
import { chunks } from '../connection.js';
import { pageSize } from '../scan.js';
import { numbersIn } from '../vectors.js';
import { change, deletion } from './edits.js';
import { askEach, type PageRequest, type ValuePage } from './value-page.js';

const componentsShown = 3;

export async function readVectorSet(request: PageRequest): Promise<ValuePage> {
  const { key, near } = request;
  const { names, next, scores } = await (near === undefined ? byName : nearest)(request);
  const vectors = await askEach<string[] | null>('VEMB', request, names);
  const attributes = await askEach<Bytes | null>('VGETATTR', request, names);
  const rows = names.map((name, at) => {
    const [vector, json] = [vectors.get(name) ?? [], attributes.get(name) ?? ''];
    const head = vector.slice(0, componentsShown).map((each) => Number(each).toPrecision(3));
    const more = vector.length > head.length ? ', …' : '';
    return {
      cells: [
        name,
        { note: scores ? Number(scores[at]).toFixed(3) : head.join(', ') + more },
        json || { note: '' },
        { action: 'Find similar', to: { near: name } },
      ],
      edits: [
        ...change(name, { Attributes: json }, (edited) => [['VSETATTR', key, name, edited]]),
        deletion('Delete', name, ['VREM', key, name]),
      ],
    };
  });
  return {
    ...(near !== undefined && { note: `The elements nearest to ${shown(near, 60)}` }),
    heads: ['Element', scores ? 'Similarity' : 'Vector', 'Attributes', ''],
    rows,
    next,
  };
}

interface Elements {
  readonly names: Bytes[];
  readonly next?: string | undefined;
  readonly scores?: Bytes[];
}

async function byName({ connection, key, cursor }: PageRequest): Promise<Elements> {
  const from = cursor === '0' ? '-' : cursor;
  const names = await connection.call<Bytes[]>('VRANGE', key, from, '+', pageSize + 1);
  return { names, next: names.length > pageSize ? `[${names.pop()}` : undefined };
}

async function nearest({ connection, key, near }: PageRequest): Promise<Elements> {
  const numbers = numbersIn(near!);
  const from = numbers ? ['VALUES', numbers.length, ...numbers] : ['ELE', near!];
  const reply = await connection.call<Bytes[]>(
    'VSIM',
    key,
    ...from,
    'WITHSCORES',
    'COUNT',
    pageSize,
  );
  const pairs = chunks(reply, 2) as [Bytes, Bytes][];
  return { names: pairs.map(([name]) => name), scores: pairs.map(([, score]) => score) };
}
