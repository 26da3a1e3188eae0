import assert from 'node:assert/strict';
import { bytesOfText, textOfBytes } from '../../../sqlite-sm/search/base/bytes.js';
import { SearchError } from '../../../sqlite-sm/search/base/errors.js';
import { explain } from '../../../sqlite-sm/search/query/explain.js';
import { definitionOf, parsed } from './query-fixture.js';

const schema =
  'SCHEMA f TEXT g TEXT INDEXEMPTY raw TEXT NOSTEM t TAG c TAG CASESENSITIVE INDEXEMPTY ' +
  'n NUMERIC INDEXMISSING p GEO meta.year NUMERIC hidden TAG NOINDEX ' +
  'v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
const parameters = ['w', 'Two-Words', 'k', '5', 'e', '', 'b', 'blob', 'u', 'KM', 'q', 'x?z'];

/** The explanation in one line, and with shorter names. */
function tree(query: string, options: string, definition = definitionOf(schema)): string {
  const given = ['PARAMS', String(parameters.length), ...parameters];
  const args = [bytesOfText(query), ...options.split(' '), ...given];
  return textOfBytes(explain(parsed(definition, args), definition))
    .replace(/\s*\n\s*/g, ' ')
    .replaceAll('INTERSECT ', 'AND')
    .replaceAll('UNION ', 'OR')
    .replaceAll('.000000', '')
    .trim();
}

/** A string is the tree of the query, and a regular expression its error. */
function cases(options: string, table: readonly (readonly [string, string | RegExp])[]): void {
  for (const [query, expected] of table) {
    it(`${query.slice(0, 60)} with ${options}`, () => {
      if (typeof expected === 'string') return assert.equal(tree(query, options), expected);
      assert.throws(() => tree(query, options), SearchError);
      assert.throws(() => tree(query, options), { message: expected });
    });
  }
}

const syntax = /^Syntax error at offset \d+ near /;
const first = 'VERBATIM DIALECT 1';
const second = 'VERBATIM DIALECT 2';

describe('The operators of a query', () => {
  cases(second, [
    ['a1 b | "c" d', 'OR{ AND{ a1 b } AND{ c d } }'],
    ['-x y ~z w', 'AND{ NOT{ x } y OPTIONAL{ z } w }'],
    ['@f:x y', 'AND{ @f:x y }'],
    ['@f:x|y', 'OR{ @f:x y }'],
    ['@g|f : (x -y)', 'AND{ @f|g:x NOT{ @f|g:y } }'],
    [' * ', '<WILDCARD>'],
    ['(*) x', 'AND{ <WILDCARD> x }'],
    ['', '<empty>'],
    ['@t:(@n:[0 1])', syntax],
    ['@f:(*)', syntax],
    ['x |', syntax],
    ['()', syntax],
    ['(x', syntax],
    ['x) y', /^Syntax error at offset 1 near x$/],
    ['x @nope:y', /^Unknown field at offset 2 near nope$/],
    ['@t:x', /^Expected a TEXT field/],
    ['@f:{x}', /^Expected a TAG field/],
    ['ismissing(@n) ismissing', 'AND{ ISMISSING{n} ismissing }'],
    ['ismissing(@t)', /INDEXMISSING/],
  ]);
  cases(first, [
    ['x y | "z" w', 'AND{ OR{ AND{ x y } z } w }'],
    ['x y|z w', 'OR{ AND{ x y } AND{ z w } }'],
    ['x y*|z', 'AND{ x OR{ PREFIX{y*} z } }'],
    ['-x y -z "w"', 'AND{ NOT{ AND{ x y } } NOT{ z } w }'],
    ['-@t:{x} y', 'NOT{ AND{ TAG:@t { x } y } }'],
    ['~x -y ~z', 'AND{ OPTIONAL{ AND{ x NOT{ y } } } OPTIONAL{ z } }'],
    ["@f:'x y' @g:z|w (u)", 'AND{ AND{ @f:x @f:y } OR{ @g:z @g:w } u }'],
    ['@t:(@n:[0 10])', 'NUMERIC {0 <= @n <= 10}'],
    ['@nope:x|@nope:{y}|@f:[1 2]', 'OR{ <empty> <empty> <empty> }'],
    ['*', '<WILDCARD>'],
    ['(*)', syntax],
    ['$w', syntax],
    ['@n>1', syntax],
    ['*=>[KNN 1 @v $b]', syntax],
  ]);
});

describe('The words of a query', () => {
  cases(second, [
    ["Été,b\\-C it's", 'AND{ été b-c s }'],
    ['x-y -20 -\\20 3.14', 'AND{ x NOT{ y } -20 NOT{ 20 } 3.14 }'],
    ['(the | x) -a @f:(is) AND y', 'AND{ x y }'],
    ['the', '<empty>'],
    ['"Lord of-the rings" \'x y\'', 'AND{ EXACT { lord rings } EXACT { x y } }'],
    ['x "the"', 'AND{ x <empty> }'],
    ['X*y *z *w*', 'AND{ PREFIX{x*} y SUFFIX{*z} INFIX{*w*} }'],
    ["w'A?c*' \"w'$q'\" %%the%%", 'AND{ WILDCARD{a?c*} WILDCARD{x?z} FUZZY{the} }'],
    ['$w $w* "$w"', 'AND{ two-words PREFIX{two-words*} EXACT { two words } }'],
    ["@g:'' @g:$e", 'AND{ @g:"" @g:"" }'],
    ['@f:""', /^Use `INDEXEMPTY` in field creation/],
    ['$nope', /^No such parameter `nope`$/],
    ["don't can't", syntax],
    ['x"y', syntax],
    ['x;y', syntax],
    ['%x y%', syntax],
    ['%%%%x%%%%', syntax],
  ]);
  cases('DIALECT 2', [
    ['@f:running', 'OR{ @f:running @f:+run(expanded) @f:run }'],
    ['run', 'OR{ run @f|g:+run(expanded) }'],
    ['@raw:running "running"', 'AND{ @raw:running running }'],
  ]);
  cases('LANGUAGE German', [['@f:Kindern', 'OR{ @f:kindern @f:+kind(expanded) @f:kind }']]);
  cases('LANGUAGE yiddish', [['x', /`yiddish` is not supported/]]);
  cases(`${second} NOSTOPWORDS`, [['the', 'the']]);
  cases(`${second} INFIELDS 3 g f nope`, [['x @g:y @raw:z', 'AND{ @f|g:x @g:y <empty> }']]);
});

describe('The tags of a query', () => {
  cases(second, [
    ['@t:{ New  York|a\\ \\|b | the }', 'TAG:@t { new york a |b the }'],
    ["@t:{1-2e3@x.y|o'neil|c:\\dir}", "TAG:@t { 1-2e3@x.y o'neil c:\\dir }"],
    ['@c:{"A|{b} "|$w|""|$e}', 'TAG:@c { A|{b} Two-Words "" "" }'],
    ['@t:{A*|*b|*$k*|c\\*}', 'TAG:@t { PREFIX{a*} SUFFIX{*b} INFIX{*5*} c* }'],
    ['@t:{"a|"* | w\'B?\'}', 'TAG:@t { PREFIX{a|*} WILDCARD{b?} }'],
    ['@hidden:{x}', '<empty>'],
    ['@t:{""}', /INDEXEMPTY/],
    ['@t:{}', syntax],
    ['@t:{*}', syntax],
    ['@t:{x', syntax],
    ['@t:{x{y}', syntax],
    ['@t:({x} | {y}) w', 'AND{ TAG:@t { x y } w }'],
    ['@t:({x}|y)', syntax],
    ['@t:({x}', syntax],
    ['@f:({x})', /^Expected a TAG field/],
  ]);
});

describe('The ranges of a query', () => {
  cases(second, [
    ['@n:[(-1.5 +inf]', 'NUMERIC {-1.500000 < @n <= inf}'],
    ['@n:[-$k,(1e2]', 'NUMERIC {-5 <= @n < 100}'],
    ['@meta.year:[.5]', 'NUMERIC {0.500000 <= @meta.year <= 0.500000}'],
    ['@n>=3|@n < $k', 'OR{ NUMERIC {3 <= @n <= inf} NUMERIC {-inf <= @n < 5} }'],
    ['@n!=3', 'OR{ NUMERIC {-inf <= @n < 3} NUMERIC {3 < @n <= inf} }'],
    ['(@n==-3)', 'NUMERIC {-3 <= @n <= -3}'],
    ['@p:[-1 2 $k $u]', 'GEO p:{-1,2 --> 5000 m}'],
    ['@n:[1 $w]', /^Invalid numeric value \(Two-Words\)/],
    ['@n:[1 2x]', syntax],
    ['@n:[nan 1]', syntax],
    ['@n:[(1]', syntax],
    ['@p:[1 2]', /^Expected a NUMERIC field/],
    ['@p:[1 91 1 m]', /lat\/lon/],
    ['@p:[1 2 -1 m]', /radius/],
    ['@p:[1 2 1 yd]', /unit/],
  ]);
});

describe('The attributes of a query, SLOP and INORDER', () => {
  cases(second, [
    ['x y => { $weight: $k; }', 'AND{ x { y } => { $weight: 5; } }'],
    ['(x y|z)=>{$phonetic: false}', 'OR{ AND{ x y } z }'],
    ['(x (y|z))=>{$slop:1}', 'AND{ x OR{ y z } } => { $slop: 1; $inorder: false; }'],
    ['(x y)=>{$INORDER:true}', 'AND{ x y } => { $inorder: true; }'],
    ['x=>{$weight:-1}', /^Invalid value \(-1\) for `weight`/],
    ['x=>{$yield_distance_as: d}', /^Invalid attribute/],
    ['x=>{$phonetic:true}', /needs a field with PHONETIC/],
  ]);
  cases(`${second} SLOP 0 INORDER`, [
    ['x @t:{u} -z y', 'AND{ EXACT { x y } TAG:@t { u } NOT{ z } }'],
    ['x y | z w', 'OR{ EXACT { x y } EXACT { z w } }'],
    ['(x y)=>{$slop: 2}', 'AND{ x y } => { $slop: 2; $inorder: true; }'],
    ['"x y" z', /^SLOP or INORDER around .* is not supported/],
  ]);

  it('need what the index records', () => {
    const bare = definitionOf('NOOFFSETS NOFIELDS SCHEMA f TEXT');
    assert.equal(tree('x "y"', second, bare), 'AND{ x y }');
    assert.throws(() => tree('"x y"', second, bare), /NOOFFSETS/);
    assert.throws(() => tree('x y', 'SLOP 1', bare), /NOOFFSETS/);
    assert.throws(() => tree('@f:x', second, bare), /NOFIELDS/);
  });
});

describe('The vectors of a query', () => {
  const nearest = (alias: string) =>
    `=> {K=5 nearest vectors in @v, yields distance as \`${alias}\`}`;
  cases(second, [
    ['*=>[KNN 5 @v $b ]', `VECTOR { <WILDCARD> } ${nearest('__v_score')}`],
    ['x y => [knn $k @v $b EF_RUNTIME $k as d]', `VECTOR { AND{ x y } } ${nearest('d')}`],
    [
      '(x)=>[KNN 5 @v $b HYBRID_POLICY BATCHES]=>{$YIELD_DISTANCE_AS: d; $SHARD_K_RATIO: 0.5}',
      `VECTOR { x } ${nearest('d')}`,
    ],
    ['@v:[VECTOR_RANGE 1e-2 $b]', 'VECTOR {Vectors within 0.01 in @v}'],
    [
      '@v:[VECTOR_RANGE $k $b]=>{$YIELD_DISTANCE_AS: d; $EPSILON: 0.1} x',
      'AND{ VECTOR {Vectors within 5 in @v, yields distance as `d`} x }',
    ],
    ['*=>[KNN -1 @v $b]', /^Invalid value/],
    ['*=>[KNN 1 @n $b]', /^Expected a VECTOR field/],
    ['*=>[KNN 1 @v b]', syntax],
    ['*=>[KNN 1 @v $b] x', syntax],
    ['*=>[KNN 1 @v $b FAST 1]', /^Invalid option `fast`/],
    ['*=>[KNN 1 @v $b EF_RUNTIME 0]', /^Invalid value/],
    ['*=>[KNN 1 @v $b AS n]', /already exists in schema/],
    ['*=>[KNN 1 @v $b AS d AS e]', /twice/],
    ['@v:[VECTOR_RANGE 1 $b]=>{$yield_distance_as: d}=>[KNN 1 @v $b AS d]', /more than once/],
    ['@v:[VECTOR_RANGE -1 $b]', /^Negative radius/],
  ]);

  it('are passed on as they were sent', () => {
    const args = ['*=>[KNN 1 @v $b]', 'DIALECT', '2', 'PARAMS', '2', 'b', 'A\\\x00\xff'];
    assert.equal(parsed(definitionOf(schema), args).nearest?.vector, 'A\\\x00\xff');
  });
});

describe('The limits of a query', () => {
  cases(second, [
    [`${'('.repeat(127)}x${')'.repeat(127)}`, 'x'],
    ['('.repeat(10_000), /128 levels/],
    ['-'.repeat(10_000), /128 levels/],
    ['x'.repeat(2000), 'x'.repeat(1024)],
    ['y'.repeat(2 ** 20), /256 KiB/],
    [`@t:{${'x|'.repeat(10_000)}x}`, /10000 words/],
    [`"${'the '.repeat(10_001)}"`, /10000 words/],
    ['xy* '.repeat(257), /256 patterns/],
    [`%${'x'.repeat(128)}%`, /127 bytes/],
    [`@t:{${'x'.repeat(4097)}}`, /4 KiB/],
  ]);
  cases('LANGUAGE english', [['x '.repeat(4097), /4096 stemmed words/]]);
  cases('LANGUAGE german', [['x '.repeat(513), /512 stemmed words/]]);
  cases(first, [['@f:'.repeat(1000), /128 levels/]]);

  it('count a parameter each time it is used', () => {
    const args = ['DIALECT', '2', 'PARAMS', '2', 'w', 'x'.repeat(400_000)];
    parsed(definitionOf(schema), ['$w $w', ...args]);
    assert.throws(() => parsed(definitionOf(schema), ['$w $w $w', ...args]), /1 MiB/);
  });

  it('include the length of its explanation', () => {
    const name = 'f'.repeat(50_000);
    const definition = definitionOf(`SCHEMA ${name} TEXT`);
    const query = parsed(definition, [`@${name}:(${'x '.repeat(100)})`]);
    assert.throws(() => explain(query, definition), /4 MiB/);
  });
});

describe('The explanation of a query', () => {
  it('has the layout of Redis', () => {
    const definition = definitionOf('SCHEMA f TEXT n NUMERIC');
    assert.equal(
      explain(parsed(definition, ['hello @n:[0 10]']), definition),
      'INTERSECT {\n  UNION {\n    hello\n    +hello(expanded)\n  }\n' +
        '  NUMERIC {0.000000 <= @n <= 10.000000}\n}\n',
    );
  });
});
