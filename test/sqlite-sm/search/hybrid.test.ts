import assert from 'node:assert/strict';
import { numberText } from '../../../sqlite-sm/search/expressions/values.js';
import { randomInteger, seededRandom } from '../../faults/seeded-random.js';
import { pick } from '../../fuzz/mutate.js';
import { removeDirectories } from '../machine-fixture.js';
import { EngineHarness } from './engine-fixture.js';
import { floats, type HybridResult, hybrid, resultOf } from './hybrid-fixture.js';
import { turnUntil, useEngines } from './requests.js';

const vectorField = (name: string, metric: string) =>
  `${name} VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC ${metric}`;
const schema = `SCHEMA t TEXT n NUMERIC tag TAG ${vectorField('v', 'L2')}`;
const argsOf = (line: string, vector = floats(0, 0)) => [
  ...line.split(' '),
  ...['PARAMS', '2', 'q', vector],
];

describe('FT.HYBRID', () => {
  const random = seededRandom(1);
  const integer = (min: number, max: number) => randomInteger(random, min, max);
  const words = ['red', 'fox', 'sky', 'sea'];
  /** Many have equal scores or distances, and some have no vector. */
  const documents = Array.from({ length: 60 }, (_, n) => ({
    key: `doc:${n}`,
    n,
    text: Array.from({ length: integer(1, 3) }, () => pick(random, words)).join(' '),
    point: n % 7 === 6 ? undefined : ([integer(-3, 3), integer(-3, 3)] as const),
  }));
  let one: EngineHarness[];
  let three: EngineHarness[];

  function groupsOf(count: number): EngineHarness[] {
    return Array.from({ length: count }, (_, group) => {
      const harness = new EngineHarness({ sizes: { segmentDocumentsMax: 8, backlogMax: 100 } });
      harness.create('index', schema);
      harness.runBatch(
        documents
          .filter(({ n }) => n % count === group)
          .map(({ key, n, text, point }) => [
            ...['HSET', key, 't', text, 'n', `${n}`, 'tag', n % 2 === 0 ? 'even' : 'odd'],
            ...(point ? ['v', floats(...point)] : []),
          ]),
      );
      return harness;
    });
  }

  before(() => {
    [one, three] = [groupsOf(1), groupsOf(3)];
  });

  after(() => {
    for (const harness of [...one, ...three]) harness.close();
    removeDirectories();
  });

  /** It is the same with one group and with three. */
  function ask(line: string, vector?: string): HybridResult {
    const result = hybrid(one, argsOf(line, vector));
    assert.deepEqual(hybrid(three, argsOf(line, vector)), result, line);
    assert(typeof result !== 'string', `${line}: ${result}`);
    return result;
  }

  const namesOf = (line: string) => Object.keys(ask(line).rows[0]!).join(' ');
  const columnOf = (line: string, name: string) => ask(line).rows.map((row) => row[name]);

  function compareWithModel(): void {
    const query = pick(random, ['red', 'red|fox', 's*', '~sea', '*', 'none']);
    const scorer = pick(random, ['BM25STD', 'TFIDF', 'DISMAX']);
    const [window, k, least, offset] = [
      integer(1, 30),
      integer(1, 30),
      integer(0, 50),
      integer(0, 3),
    ];
    const [x, y, radius] = [integer(-3, 3), integer(-3, 3), pick(random, [undefined, 0, 5])];
    const isLinear = random() < 0.5;

    const found = one[0]!.keysOf(
      'index',
      query,
      'WITHSCORES',
      'SCORER',
      scorer,
      'LIMIT',
      '0',
      '99',
    );
    const [keys, scores] = [0, 1].map((rest) =>
      (found as string[]).filter((_, at) => at % 2 === rest),
    );
    const byText = keys!.slice(0, window);
    const byVector = documents
      .filter(({ n, point }) => n >= least && point)
      .map(({ key, point }) => ({ key, distance: (point![0] - x) ** 2 + (point![1] - y) ** 2 }))
      .sort((a, b) => a.distance - b.distance || (a.key < b.key ? -1 : 1))
      .filter(
        ({ distance }, at) => at < window && (radius === undefined ? at < k : distance <= radius),
      );
    const expected = documents
      .flatMap(({ key, n }) => {
        const places = [
          byText.indexOf(key),
          byVector.findIndex((each) => each.key === key),
        ] as const;
        const text = places[0] < 0 ? undefined : Number(scores![places[0]]);
        const near = places[1] < 0 ? undefined : 1 / (1 + byVector[places[1]]!.distance);
        const fused = isLinear
          ? 0.25 * (text ?? 0) + 2 * (near ?? 0)
          : places.reduce((sum, place) => sum + (place < 0 ? 0 : 1 / (2.5 + place)), 0);
        return text === undefined && near === undefined ? [] : [{ key, n, text, near, fused }];
      })
      .sort((a, b) => b.fused - a.fused || (a.key < b.key ? -1 : 1))
      .map(({ key, ...numbers }) => ({
        key,
        ...Object.fromEntries(
          Object.entries(numbers).flatMap(([name, value]) =>
            value === undefined ? [] : [[name, numberText(value)]],
          ),
        ),
      }));

    const line = [
      `SEARCH ${query} SCORER ${scorer} YIELD_SCORE_AS text VSIM @v $q`,
      radius === undefined ? `KNN 2 K ${k}` : `RANGE 2 RADIUS ${radius}`,
      `FILTER @n>=${least} YIELD_SCORE_AS near`,
      `COMBINE ${isLinear ? 'LINEAR 8 ALPHA 0.25 BETA 2' : 'RRF 6 CONSTANT 1.5'}`,
      `WINDOW ${window} YIELD_SCORE_AS fused LOAD 4 @__key AS key @n LIMIT ${offset} 25`,
    ].join(' ');
    const rows = expected.slice(offset, offset + 25);
    assert.deepEqual(ask(line, floats(x, y)), { total: expected.length, rows }, line);
  }

  it('agrees with a model, with one group and with three', () => {
    for (let round = 0; round < 60; round++) compareWithModel();
  });

  const plain = 'SEARCH red VSIM @v $q';

  for (const [short, long] of [
    [plain, `${plain} KNN 2 K 10 FILTER * COMBINE RRF 4 CONSTANT 60 WINDOW 20 LIMIT 0 10`],
    [plain, `2 search red scorer bm25std vsim v ${floats(0, 0)} combine rrf nosort dialect 2`],
    [plain, `${plain} KNN 6 K 10 EF_RUNTIME 50 SHARD_K_RATIO 0.5 TIMEOUT 0 FORMAT STRING`],
    [`${plain} COMBINE LINEAR 0`, `${plain} COMBINE LINEAR 6 BETA 0.7 ALPHA 0.3 WINDOW 20`],
    [`${plain} FILTER @n>9`, `${plain} FILTER 5 @n>9 POLICY BATCHES BATCH_SIZE 10`],
    [`${plain} FILTER @n>9`, `${plain} FILTER @n>9 POLICY ADHOC`],
    [`${plain} RANGE 2 RADIUS 4`, `${plain} RANGE 4 EPSILON 0.1 RADIUS 4`],
    [`${plain} YIELD_SCORE_AS s`, `${plain} KNN 4 K 10 YIELD_SCORE_AS s`],
    [`${plain} COMBINE RRF 2 YIELD_SCORE_AS s`, `${plain} COMBINE RRF 0 YIELD_SCORE_AS s`],
  ] as const) {
    it(`takes ${JSON.stringify(long)}`, () => {
      assert.deepEqual(ask(long), ask(short));
      assert.equal(ask(long).rows.length, 10);
    });
  }

  it('returns the key and the score, or what is loaded, and always the named scores', () => {
    assert.equal(namesOf(plain), '__key __score');
    assert.equal(namesOf(`${plain} COMBINE RRF 2 YIELD_SCORE_AS s`), '__key s');
    assert.equal(namesOf(`${plain} LOAD 2 @n @none`), 'n');
    assert.equal(namesOf(`${plain} COMBINE RRF 2 YIELD_SCORE_AS s LOAD *`), 's t n tag v');
    const scores = columnOf(plain, '__score');
    assert.deepEqual(columnOf(`${plain} LOAD 3 @__score AS s`, 's'), scores);
    assert.deepEqual(columnOf(`${plain} LOAD * APPLY @__combined_score AS s`, 's'), scores);
  });

  it('gives a query without words the score 0', () => {
    const line = 'SEARCH @tag:{odd} YIELD_SCORE_AS s VSIM @v $q FILTER none LIMIT 0 2';
    assert.deepEqual(ask(line).rows, [
      { __key: 'doc:1', __score: '0.016393442623', s: '0' },
      { __key: 'doc:11', __score: '0.0161290322581', s: '0' },
    ]);
  });

  it('runs the pipeline on the fused hits', () => {
    const eleven = 'SEARCH @n<4 VSIM @v $q FILTER @n>=52';
    const numbers = (steps: string) => columnOf(`${eleven} ${steps}`, 'n').join(' ');
    // Of the eight documents from 52 on, 55 has no vector.
    assert.equal(numbers('SORTBY 2 @n DESC'), '59 58 57 56 54 53 52 3 2 1');
    assert.equal(numbers('SORTBY 1 @n MAX 11'), '0 1 2 3 52 53 54 56 57 58 59');
    assert.equal(numbers('FILTER @n%2==1 SORTBY 1 @n LIMIT 1 3'), '3 53 57');
    assert.deepEqual(ask(`${eleven} LIMIT 0 0`), { total: 11, rows: [] });
    const grouped = 'GROUPBY 1 @tag REDUCE SUM 1 @n AS sum APPLY @sum*2 AS twice SORTBY 1 @tag';
    assert.deepEqual(ask(`${eleven} ${grouped}`).rows, [
      { tag: 'even', sum: '222', twice: '444' },
      { tag: 'odd', sum: '173', twice: '346' },
    ]);
    assert.equal(ask(`${eleven} LIMIT 0 99 GROUPBY 1 @n`).rows.length, 10);
  });

  for (const [line, error] of [
    ['VSIM @v $q', /^Unknown argument `VSIM`/],
    ['SEARCH a SEARCH b VSIM @v $q', /^Unknown argument `SEARCH`/],
    ['SEARCH a SCORER 4 BM25 1.5 0.8 VSIM @v $q', /^SCORER with parameters is not supported/],
    ['SEARCH a SCORER CUSTOM VSIM @v $q', /^SCORER CUSTOM is not supported/],
    ['SEARCH *=>[KNN\t1\t@v\t$q] VSIM @v $q', /^KNN in SEARCH or FILTER .* not supported/],
    [`${plain} FILTER @v:[VECTOR_RANGE\t1\t$q]=>{$yield_distance_as:d}`, /AS in FT.HYBRID is not/],
    ['SEARCH a VSIM @n $q', /^Unknown VECTOR field `n`/],
    ['SEARCH a VSIM @v $missing', /^No such parameter `missing`/],
    ['SEARCH a VSIM @v abc', /blob size \(3\)/],
    [`${plain} KNN 0`, /K is missing/],
    [`${plain} KNN 2 K 0`, /for K: Value is outside/],
    [`${plain} KNN 4 K 1 K 2`, /for K: It was specified more than once/],
    [`${plain} KNN 4 K 1 EPSILON 2`, /for KNN: Unknown argument `EPSILON`/],
    [`${plain} KNN 4 K 1 EF_RUNTIME 0`, /^Invalid value \(0\) for `ef_runtime`/],
    [`${plain} RANGE 2 RADIUS -1`, /for RADIUS: Value is outside/],
    [`${plain} FILTER 3 * POLICY ANY`, /^Invalid value \(ANY\)/],
    [`${plain} YIELD_SCORE_AS n`, /already exists in schema/],
    [`${plain} YIELD_SCORE_AS __score`, /specified more than once/],
    [`${plain} YIELD_SCORE_AS s COMBINE RRF 2 YIELD_SCORE_AS s`, /specified more than once/],
    [`${plain} COMBINE FUNCTION f`, /^COMBINE FUNCTION is not supported/],
    [`${plain} COMBINE RRF 2 WINDOW 100001`, /^WINDOW exceeds maximum of 100000/],
    [`${plain} COMBINE RRF 2 CONSTANT inf`, /for CONSTANT: Value is outside/],
    [`${plain} COMBINE LINEAR 2 ALPHA 1`, /must be given together/],
    [`${plain} NOSORT SORTBY 1 @n`, /exclude each other/],
    [`${plain} APPLY @other AS x`, /^Property `other` not loaded/],
    [`${plain} WITHCURSOR`, /^WITHCURSOR in FT.HYBRID is not supported/],
    [`${plain} EXPLAINSCORE`, /^EXPLAINSCORE in FT.HYBRID is not supported/],
    [`${plain} DIALECT 1`, /^DIALECT 1 in FT.HYBRID is not supported/],
  ] as const) {
    it(`refuses ${line}`, () => assert.match(String(hybrid(three, argsOf(line))), error));
  }
});

describe('FT.HYBRID in a group', () => {
  const open = useEngines();

  for (const [metric, distance, similarity] of [
    ['L2', '20', '0.047619047619'],
    ['COSINE', '0.4', '0.8'],
    ['IP', '-2', '2'],
  ] as const) {
    it(`makes a similarity of the distance ${metric}, also in JSON`, () => {
      const harness = open();
      harness.create('index', `ON JSON SCHEMA $.v AS ${vectorField('my-v:1', metric)}`);
      harness.run('JSON.SET', 'a', '$', '{"v":[3,4]}');
      const line = 'SEARCH * VSIM @my-v:1 $q YIELD_SCORE_AS s LOAD 2 @vector_distance $.v';
      assert.deepEqual(hybrid([harness], argsOf(line, floats(1, 0))), {
        total: 1,
        rows: [{ s: similarity, vector_distance: distance, '$.v': '[3,4]' }],
      });
    });
  }

  it('reads both searches and the fields from the state of its moment', () => {
    const harness = open({ yieldsMax: 1 });
    harness.create('index', schema);
    harness.run('HSET', 'a', 't', 'red', 'n', '1');
    harness.run('HSET', 'b', 'v', floats(1, 1), 'n', '2');
    harness.settle();
    const asked = harness.ask(argsOf('FT.HYBRID index SEARCH red VSIM @v $q LOAD 1 @n'));
    turnUntil(harness, () => harness.engine.statistics.runningCount > 0);
    harness.runBatch([
      ['HSET', 'a', 'n', '3', 'v', floats(0, 0)],
      ['DEL', 'b'],
      ['HSET', 'c', 't', 'red', 'v', floats(0, 0)],
    ]);
    harness.settle();
    assert.deepEqual(resultOf(asked.reply!), { total: 2, rows: [{ n: '1' }, { n: '2' }] });
  });
});
