import assert from 'node:assert/strict';
import { mapReply, type Reply } from '../../../resp/index.js';
import { Arguments } from '../../../sqlite-sm/search/base/arguments.js';
import { SearchError } from '../../../sqlite-sm/search/base/errors.js';
import { parseCreate, withFields } from '../../../sqlite-sm/search/schema/create-arguments.js';
import type { IndexDefinition } from '../../../sqlite-sm/search/schema/definition.js';
import { describeIndex, describeStopWords } from '../../../sqlite-sm/search/schema/description.js';
import { argumentsOfDefinition } from '../../../sqlite-sm/search/schema/from-definition.js';
import {
  createArgumentsOf,
  isSameIndex,
} from '../../../sqlite-sm/search/schema/from-description.js';
import { definitionOf } from './query-fixture.js';

const vector = 'TYPE FLOAT32 DIM 3 DISTANCE_METRIC L2';
const everything =
  'on json PREFIX 2 a: \xff FILTER @n>1 LANGUAGE German LANGUAGE_FIELD $.l SCORE 0.5 ' +
  'SCORE_FIELD $.s NOHL NOFREQS STOPWORDS 2 Der die SCHEMA ' +
  '$["t"] AS t TEXT INDEXMISSING NOSTEM WEIGHT 2.5 WITHSUFFIXTRIE INDEXEMPTY SORTABLE UNF ' +
  '$.g[*] AS g TAG CASESENSITIVE SEPARATOR | NOINDEX $.h TAG $.n AS n NUMERIC SORTABLE $.p AS p GEO ' +
  '$.v AS v VECTOR hnsw 14 dim 4 type int8 distance_metric ip M 8 EF_CONSTRUCTION 50 ' +
  'EF_RUNTIME 5 EPSILON 0.5 INDEXMISSING';

function altered(definition: IndexDefinition, args: string): IndexDefinition {
  return withFields(definition, new Arguments(args.split(' ')));
}

function many(count: number, item: (at: number) => string): string {
  return Array.from({ length: count }, (_, at) => item(at)).join(' ');
}

/** As a client sees it, with maps as objects in RESP3. */
function received(reply: Reply, protocol: 2 | 3): unknown {
  if (reply instanceof Uint8Array) return Buffer.from(reply).toString('latin1');
  if (Array.isArray(reply)) return reply.map((each) => received(each, protocol));
  if (reply === null || typeof reply !== 'object' || !('kind' in reply)) return reply;
  if (reply.kind === 'byProtocol') return received(reply.replies[protocol - 2]!, protocol);
  if (reply.kind === 'double') return protocol === 2 ? String(reply.value) : reply.value;
  assert(reply.kind === 'map');
  const entries = received(reply.entries, protocol) as [string, unknown][];
  return protocol === 2 ? entries.flat() : Object.fromEntries(entries);
}

function info(definition: IndexDefinition, protocol: 2 | 3): unknown {
  const pairs = [...describeIndex('i', definition), ...describeStopWords(definition)];
  return received(mapReply(pairs), protocol);
}

function refuses(run: () => unknown, message: RegExp): void {
  assert.throws(run, (error) => error instanceof SearchError && message.test(error.message));
}

describe('The arguments of FT.CREATE', () => {
  it('have defaults', () => {
    assert.deepEqual(definitionOf('SCHEMA t TEXT g TAG'), {
      keyType: 'HASH',
      prefixes: [''],
      language: 'english',
      score: 1,
      options: [],
      fields: [
        { identifier: 't', name: 't', type: 'TEXT', weight: 1 },
        { identifier: 'g', name: 'g', type: 'TAG', separator: ',' },
      ],
    });
  });

  it('give a definition that survives JSON', () => {
    const definition = definitionOf(everything);
    assert.deepEqual(JSON.parse(JSON.stringify(definition)), definition);
    assert.deepEqual(definition.fields[5], {
      identifier: '$.v',
      name: 'v',
      type: 'VECTOR',
      algorithm: 'HNSW',
      elementType: 'INT8',
      dimensions: 4,
      metric: 'IP',
      settings: { M: 8, EF_CONSTRUCTION: 50, EF_RUNTIME: 5, EPSILON: 0.5 },
      indexesMissing: true,
    });
  });

  it('may have INDEXALL, which changes nothing', () => {
    for (const value of ['ENABLE', 'disable']) {
      assert.deepEqual(
        definitionOf(`INDEXALL ${value} SCHEMA t TAG`),
        definitionOf('SCHEMA t TAG'),
      );
    }
  });

  it('may name a field like an option of another type', () => {
    const { fields } = definitionOf('SCHEMA n NUMERIC weight NUMERIC separator TEXT');
    assert.deepEqual(
      fields.map(({ name }) => name),
      ['n', 'weight', 'separator'],
    );
  });

  for (const [args, message] of [
    ['ON HASH', /^No schema found/],
    ['SCHEMA', /^Fields arguments are missing/],
    ['ON SET SCHEMA t TEXT', /^Invalid rule type/],
    ['FAST SCHEMA t TEXT', /^Unknown argument `FAST`/],
    ['INDEXALL SCHEMA t TEXT', /ENABLE or DISABLE/],
    ['SCORE 2 SCHEMA t TEXT', /^Invalid score/],
    ['LANGUAGE yiddish SCHEMA t TEXT', /`yiddish` is not supported/],
    ['TEMPORARY 5 SCHEMA t TEXT', /^TEMPORARY is not supported/],
    ['ON JSON PAYLOAD_FIELD $[ SCHEMA t TEXT', /^Invalid JSONPath .*PAYLOAD_FIELD/],
    ['SKIPINITIALSCAN SCHEMA t TEXT', /^SKIPINITIALSCAN is not supported/],
    ['SCHEMA t TEXT NOSTEM PHONETIC dm:xx WEIGHT 2', /The matchers are dm:en/],
    ['SCHEMA t GEOSHAPE', /^GEOSHAPE without FLAT is not supported/],
    [`SCHEMA v VECTOR SVS-VAMANA 8 ${vector} REDUCE 2`, /needs COMPRESSION/],
    ['SCHEMA t', /^Field `t` does not have a type/],
    ['SCHEMA t BLOB', /^Invalid field type for field `t`/],
    ['SCHEMA t TEXT u AS t TAG', /^Duplicate field in schema - t/],
    ['SCHEMA t TEXT WEIGHT inf', /^Bad arguments for WEIGHT/],
    ['SCHEMA t TEXT UNF', /^UNF must follow SORTABLE/],
    ['SCHEMA t TAG SEPARATOR ab', /^Tag separator must be a single character/],
    ['ON JSON SCHEMA $.a[ AS a TAG', /^Invalid JSONPath '\$\.a\[' in attribute 'a'/],
    ['ON JSON SCORE_FIELD $.[ SCHEMA $.a TAG', /^Invalid JSONPath/],
    [`SCHEMA v VECTOR FLAT 5 ${vector}`, /^Bad number of arguments/],
    [`SCHEMA v VECTOR FLAT 4 ${vector}`, /without specifying DISTANCE_METRIC/],
    [`SCHEMA v VECTOR FLAT 8 ${vector} M 4`, /^Bad arguments for algorithm FLAT: M/],
    [`SCHEMA v VECTOR FLAT 8 ${vector} DIM 32769`, /`DIM`: Value is outside/],
    [`SCHEMA v VECTOR HNSW 8 ${vector} EPSILON 0`, /`EPSILON`: Value is outside/],
    [`SCHEMA ${many(1025, (at) => `f${at} TAG`)}`, /limited to 1024 fields/],
    [`SCHEMA ${many(129, (at) => `f${at} TEXT`)}`, /limited to 128 TEXT fields/],
    [`PREFIX 1025 ${many(1025, String)} SCHEMA t TEXT`, /limited to 1024 prefixes/],
    [`STOPWORDS 70000 ${many(70_000, () => '')} SCHEMA t TEXT`, /limited to 64 KiB/],
  ] as const) {
    it(`refuse ${args.slice(0, 70)}`, () => refuses(() => definitionOf(args), message));
  }
});

describe('The arguments of FT.ALTER', () => {
  const before = definitionOf('ON JSON SCHEMA $.t AS t TEXT');

  it('add fields behind the others', () => {
    const after = altered(before, 'SCHEMA ADD $.g TAG $.n NUMERIC');
    assert.deepEqual(after, definitionOf('ON JSON SCHEMA $.t AS t TEXT $.g TAG $.n NUMERIC'));
    assert.equal(before.fields.length, 1);
  });

  it('are checked together with the definition', () => {
    refuses(() => altered(before, 'SCHEMA ADD $.u AS t TAG'), /^Duplicate field/);
    refuses(() => altered(before, 'SCHEMA DROP t'), /^Unknown action/);
    refuses(() => altered(before, 'SKIPINITIALSCAN SCHEMA ADD $.u TAG'), /not supported/);
    const large = altered(before, `SCHEMA ADD $.a AS ${'a'.repeat(40_000)} TAG`);
    refuses(() => altered(large, `SCHEMA ADD $.b AS ${'b'.repeat(40_000)} TAG`), /64 KiB/);
  });
});

describe('The description of an index', () => {
  const definition = definitionOf(`SCHEMA t TEXT SORTABLE v VECTOR HNSW 6 ${vector}`);
  const graph =
    'algorithm HNSW data_type FLOAT32 dim 3 distance_metric L2 M 16 ef_construction 200';

  it('has the positions of Redis in RESP2', () => {
    const [, , , options, , keys, , attributes, ...rest] = info(definition, 2) as unknown[];
    const [text, hnsw] = attributes as unknown[][];
    assert.deepEqual([options, rest], [[], []]);
    assert.deepEqual(keys, ['key_type', 'HASH', 'prefixes', [''], 'default_score', '1']);
    assert.equal(text!.join(' '), 'identifier t attribute t type TEXT WEIGHT 1 SORTABLE');
    assert.equal(hnsw!.join(' '), `identifier v attribute v type VECTOR ${graph}`);
  });

  it('has maps and flags in RESP3', () => {
    assert.deepEqual(info(definitionOf('STOPWORDS 0 SCHEMA t TEXT NOSTEM'), 3), {
      index_name: 'i',
      index_options: [],
      index_definition: { key_type: 'HASH', prefixes: [''], default_score: 1 },
      attributes: [{ identifier: 't', attribute: 't', type: 'TEXT', WEIGHT: 1, flags: ['NOSTEM'] }],
      stopwords_list: [],
    });
  });

  it('gives the same definition again', () => {
    for (const args of [
      everything,
      `SCHEMA v VECTOR SVS-VAMANA 8 ${vector} SEARCH_WINDOW_SIZE 40`,
      `STOPWORDS 0 SCHEMA SORTABLE VECTOR FLAT 6 ${vector}`,
      'PAYLOAD_FIELD p SCHEMA s GEOSHAPE FLAT INDEXMISSING',
    ]) {
      const original = definitionOf(args);
      assert.deepEqual(definitionOf(createArgumentsOf(info(original, 2))), original);
    }
  });

  const described = (field: string, keys: string[] = []) => [
    ...['index_name', 'i', 'index_options', [], 'num_docs', 0],
    ...['index_definition', ['key_type', 'HASH', 'prefixes', ['p'], ...keys]],
    ...['attributes', [`identifier f attribute f type ${field}`.split(' ')]],
  ];

  it('may have what only Redis reports', () => {
    const reply = described('GEO', ['payload_field', '__payload', 'indexes_all', 'false']);
    const args = createArgumentsOf(reply);
    assert.equal(args.join(' '), 'ON HASH PREFIX 1 p PAYLOAD_FIELD __payload SCHEMA f GEO');
    assert(isSameIndex(args, 'PREFIX 1 p SCHEMA f GEO'.split(' ')));
  });

  it('is refused if it lacks something, or has what Holt lacks', () => {
    const imported = (reply: unknown) => () => definitionOf(createArgumentsOf(reply));
    refuses(imported(described('VECTOR')), /does not describe the vector field `f`/);
    refuses(imported(described('GEO FAST')), /unknown flag `FAST`/);
    refuses(imported(described('GEOSHAPE coord_system SPHERICAL')), /^GEOSHAPE without FLAT/);
    refuses(imported(['index_name', 'i']), /no valid index_definition/);
    refuses(imported(null), /no valid/);
  });

  it('is the same for arguments that differ only in defaults and the order of stop words', () => {
    const given = `STOPWORDS 2 a b SCHEMA v VECTOR HNSW 6 ${vector}`;
    const isSame = (args: string) => isSameIndex(given.split(' '), args.split(' '));
    assert(isSame(`LANGUAGE english STOPWORDS 2 b a SCHEMA v VECTOR HNSW 8 ${vector} M 16`));
    assert(!isSame(`STOPWORDS 2 a b SCHEMA v VECTOR HNSW 8 ${vector} M 8`));
    assert(!isSame(`STOPWORDS 1 a SCHEMA v VECTOR HNSW 6 ${vector}`));
    assert(!isSame(`PREFIX 1 p ${given}`));
  });
});

describe('The arguments of a stored definition', () => {
  it('create the same definition', () => {
    for (const args of [
      everything,
      `STOPWORDS 0 SCHEMA a TAG v VECTOR FLAT 8 ${vector} INITIAL_CAP 5`,
      `SCHEMA t TEXT PHONETIC dm:fr WEIGHT 2 NOSTEM v VECTOR SVS-VAMANA 8 ${vector} COMPRESSION lvq4x8`,
    ]) {
      const definition = definitionOf(args);
      assert.deepEqual(parseCreate(new Arguments(argumentsOfDefinition(definition))), definition);
    }
  });
});
