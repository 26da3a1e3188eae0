// An HNSW field with small graphs, and a model of its vectors.

import assert from 'node:assert/strict';
import type { SearchEngineOptions } from '../../../../sqlite-sm/index.js';
import type { VectorField } from '../../../../sqlite-sm/search/schema/definition.js';
import { seededRandom } from '../../../faults/seeded-random.js';
import type { Argument } from '../../machine-fixture.js';
import { EngineHarness } from '../engine-fixture.js';
import { fieldOf, plainDistance, range, valuesOf, vectorOf } from '../vectors/fixture.js';

export interface Settings extends Partial<SearchEngineOptions> {
  field?: VectorField;
  isJson?: boolean;
}

/** Lets the clock run until all is linked and saved. */
export function settleFully(harness: EngineHarness, seconds = 4): void {
  for (let step = 0; step < seconds + 4; step++) {
    harness.settle();
    harness.advance(step < seconds ? 1000 : 10);
  }
  harness.settle();
}

export class GraphHarness extends EngineHarness {
  readonly field: VectorField;
  readonly model = new Map<number, Buffer>();
  readonly random = seededRandom(7);
  readonly #isJson: boolean;

  constructor({ field = fieldOf('FLOAT32', 8), isJson = false, ...options }: Settings = {}) {
    super({
      graphSizes: { vectorsMin: 64 },
      sizes: { segmentDocumentsMax: 128, backlogMax: 100_000 },
      ...options,
    });
    this.field = field;
    this.#isJson = isJson;
    const { elementType, dimensions, metric } = field;
    const [path, on] = isJson ? ['$.', 'JSON'] : ['', 'HASH'];
    const vector = `VECTOR HNSW 10 TYPE ${elementType} DIM ${dimensions} DISTANCE_METRIC ${metric}`;
    const schema = `${path}n AS n NUMERIC ${path}v AS v ${vector} M 8 EF_CONSTRUCTION 40`;
    this.create('index', `ON ${on} SCHEMA ${schema}`);
  }

  draw(offset = 0): Buffer {
    const isInteger = this.field.elementType.endsWith('INT8');
    return vectorOf(this.field, () =>
      isInteger ? Math.floor(this.random() * 100) : offset + this.random() - 0.5,
    );
  }

  put(at: number, vector = this.draw()): void {
    const json = () => JSON.stringify({ n: at, v: valuesOf(this.field, vector) });
    if (this.#isJson) this.run('JSON.SET', `${at}`, '$', json());
    else this.run('HSET', `${at}`, 'n', `${at}`, 'v', vector);
    this.model.set(at, vector);
  }

  fill(count: number): this {
    for (const at of range(count)) this.put(at);
    settleFully(this);
    return this;
  }

  delete(at: number): void {
    this.run('DEL', `${at}`);
    this.model.delete(at);
  }

  /** By default the graph is used, whatever a scan would cost. */
  argsOf(
    vector: Buffer,
    filter = '*',
    options = 'EF_RUNTIME 30 HYBRID_POLICY BATCHES',
  ): Argument[] {
    const query = `(${filter})=>[KNN 10 @v $v ${options}]`;
    return ['index', query, 'NOCONTENT', 'DIALECT', '2', 'PARAMS', '2', 'v', vector];
  }

  nearest(...args: Parameters<GraphHarness['argsOf']>): number[] {
    return keysOf(this.query('FT.SEARCH', ...this.argsOf(...args)));
  }

  planOf(...args: Parameters<GraphHarness['argsOf']>): string {
    return String(this.query('FT.EXPLAIN', ...this.argsOf(...args)))
      .split('\n')
      .at(-2)!;
  }

  truth(vector: Buffer, isWanted = (_: number) => true): number[] {
    return [...this.model]
      .filter(([at]) => isWanted(at))
      .map(([at, stored]) => ({ at, distance: plainDistance(this.field, vector, stored) }))
      .sort((a, b) => a.distance - b.distance || (`${a.at}` < `${b.at}` ? -1 : 1))
      .slice(0, 10)
      .map(({ at }) => at);
  }

  recall(filter = '*', isWanted?: (at: number) => boolean): number {
    let [found, wanted] = [0, 0];
    for (const vector of range(10).map(() => this.draw())) {
      const [hits, truth] = [this.nearest(vector, filter), this.truth(vector, isWanted)];
      assert.equal(new Set(hits).size, truth.length);
      found += truth.filter((at) => hits.includes(at)).length;
      wanted += truth.length;
    }
    return found / wanted;
  }
}

export function keysOf(reply: unknown): number[] {
  assert(Array.isArray(reply), String(reply));
  return reply.slice(1).map(Number);
}
