// Runs a query of the console against a search index.

import { type Bytes, shown, toText } from './bytes.js';
import { type Command, type Connection, chunks, type Reply } from './connection.js';
import { rangeOf } from './values/value-page.js';
import { encodeVector, numbersIn } from './vectors.js';

export interface VectorField {
  readonly name: Bytes;
  /** The field of a hash, or the path in a JSON document. */
  readonly source: Bytes;
  readonly type: string;
  readonly dimensions: number;
}

export interface Target {
  readonly index: Bytes;
  readonly isJson: boolean;
  /** The fields to show. Empty: all that a document has. */
  readonly returned: readonly Bytes[];
  readonly vectorFields: readonly VectorField[];
}

export interface Question {
  readonly query: Bytes;
  /** The hits are the neighbours of `to`, which is a vector or the key of a document. */
  readonly near?: { readonly to: Bytes; readonly field: VectorField } | undefined;
}

export interface Hit {
  readonly key: Bytes;
  /** The distance, in a search for neighbours. */
  readonly score: number;
  readonly fields: readonly (readonly [name: Bytes, value: Bytes])[];
}

const hitsPerPage = 20;
const neighboursMax = 100;
const distanceName = '__console_distance';

/** Both ends of a match get `tag`. */
export async function search(
  connection: Connection,
  cursor: string,
  target: Target,
  { query, near }: Question,
  tag: Bytes,
) {
  const { index, vectorFields } = target;
  const [text, ...options] = near ? await knnQuery(connection, target, query, near) : [query];
  const [plan] = await connection.pipeline([['FT.EXPLAIN', index, text!, ...options]]);
  const returned = target.returned.length > 0 ? [...target.returned, distanceName] : [];
  const command = [
    ...['FT.SEARCH', index, text!, 'WITHSCORES', ...options],
    ...(near ? ['SORTBY', distanceName] : []),
    ...(returned.length > 0 ? ['RETURN', returned.length, ...returned] : []),
    ...['LIMIT', cursor, hitsPerPage],
  ];
  let begunMs = performance.now();
  let [reply] = await connection.pipeline([[...command, 'HIGHLIGHT', 'TAGS', tag, tag]]);
  // Older servers and indexes with NOHL or NOOFFSETS refuse HIGHLIGHT.
  if (reply instanceof Error) {
    begunMs = performance.now();
    reply = await connection.call(...command);
  }
  const [total, ...rest] = reply as [number, ...Reply[]];
  const hidden = [distanceName, ...vectorFields.flatMap(({ name, source }) => [name, source])];
  const hits = chunks(rest, 3).map(([key, score, words]): Hit => {
    const fields = chunks((words ?? []) as Bytes[], 2) as [Bytes, Bytes][];
    return {
      key: key as Bytes,
      score: Number(near ? new Map(fields).get(distanceName) : score),
      fields: fields.filter(([name]) => !hidden.includes(name)),
    };
  });
  return {
    total,
    hits,
    tookMs: performance.now() - begunMs,
    plan: plan instanceof Error ? plan.message : (toText(`${plan}`) ?? shown(`${plan}`, Infinity)),
    next: rangeOf(cursor, hitsPerPage, total).next,
  };
}

/** The query's text, followed by the options that it needs. */
async function knnQuery(
  connection: Connection,
  { isJson }: Target,
  filter: Bytes,
  { to, field }: NonNullable<Question['near']>,
): Promise<Command> {
  const vector = await vectorOf(connection, isJson, to, field);
  const name = field.name.replace(/[^\w\x80-\xff]/g, '\\$&');
  const knn = `KNN ${neighboursMax} @${name} $vector AS ${distanceName}`;
  const text = `${filter === '*' ? filter : `(${filter})`}=>[${knn}]`;
  return [text, 'PARAMS', 2, 'vector', vector, 'DIALECT', 2];
}

async function vectorOf(connection: Connection, isJson: boolean, to: Bytes, field: VectorField) {
  let numbers = numbersIn(to);
  if (numbers === undefined) {
    const read = isJson ? 'JSON.GET' : 'HGET';
    const stored = await connection.call<Bytes | null>(read, to, field.source);
    if (stored !== null && !isJson) return stored;
    numbers = numbersIn(stored ?? '');
  }
  if (numbers === undefined) {
    throw new Error(
      `${shown(to)} is neither a vector such as [0.5, 1] nor a key with the field ` +
        `${shown(field.name)}.`,
    );
  }
  if (numbers.length !== field.dimensions) {
    throw new Error(`The vector needs ${field.dimensions} numbers, and has ${numbers.length}.`);
  }
  return encodeVector(numbers, field.type);
}
