// Wrong calls that would otherwise damage a graph or a column without any error.

import assert from 'node:assert/strict';
import { finish } from '../../../../sqlite-sm/base/work.js';
import { Beam } from '../../../../sqlite-sm/search/graph/beam.js';
import type { Graph } from '../../../../sqlite-sm/search/graph/graph.js';
import { GraphIndex } from '../../../../sqlite-sm/search/graph/graph-index.js';
import { Linker } from '../../../../sqlite-sm/search/graph/linker.js';
import {
  batchMax,
  levelOf,
  Pages,
  states,
  workspaceCount,
} from '../../../../sqlite-sm/search/graph/pages.js';
import { VectorColumn } from '../../../../sqlite-sm/search/vectors/column.js';
import { Quantizer } from '../../../../sqlite-sm/search/vectors/quantizer.js';
import { RowSelection } from '../../../../sqlite-sm/search/vectors/row-selection.js';
import { fieldOf, range } from '../vectors/fixture.js';

describe('A graph that is used wrongly', () => {
  const shape = { length: 16, linkCount: 4, buildWidth: 8 };
  const quantizer = new Quantizer('L2', new Float64Array(16));
  const vector = { elements: new Float64Array(16).fill(1), squaredNorm: 16 };
  let index: GraphIndex;
  let graph: Graph;

  beforeEach(() => {
    index = new GraphIndex({ shape, quantizer, seed: 1 });
    index.add('12345678', 0, vector);
    graph = index.graphs[0]!;
  });

  it('keeps each thread in its workspace and its job', () => {
    const { memory, capacity } = graph.pages;
    const job = { memory, shape, nodeCount: capacity, kind: 'link', nodes: [1] } as const;
    assert.throws(() => new Linker(job, 0), /belongs to queries/);
    assert.throws(() => new Linker(job, workspaceCount), /no such workspace/);
    assert.throws(() => new Linker({ ...job, nodeCount: capacity + 1 }, 1), /beyond the memory/);
    assert.throws(() => new Linker(job, 1).run(1), /not in this job/);
    assert.throws(() => graph.estimator.estimate(batchMax + 1), /too large/);
    assert.throws(() => new Pages(memory, { ...shape, linkCount: batchMax }), /does not fit/);
    assert.throws(() => new Pages(memory, { ...shape, length: 17 }), /not padded/);
  });

  it('stays within its nodes and their levels', () => {
    const { pages, estimator } = graph;
    const [low, high] = [0, 1].map((level) => range(99).findLast((at) => levelOf(at) === level)!);
    assert.throws(() => pages.setLinks(pages.capacity, 0, []), /no such node/);
    assert.throws(() => pages.setLinks(low!, 1, []), /does not have this level/);
    assert.throws(() => pages.setLinks(high!, 1, [low!]), /leaves its level/);
    assert.throws(() => pages.reserve(pages.capacityMax + 1), /is full/);
    assert.throws(() => graph.add(quantizer, vector, 'abcdefgh'), /No node is free/);
    const beam = new Beam(pages, estimator);
    beam.enter(1, 1);
    assert.throws(() => beam.seed(low!), /does not have this level/);
  });

  it('frees no node that a thread or a link may refer to', () => {
    graph.setState(1, states.linking);
    assert.throws(() => graph.setState(1, states.free), /cannot enter/);
    assert.throws(() => finish(graph.chooseEntry()), /being linked/);
    graph.setState(1, states.linked);
    assert.throws(() => graph.setState(1, states.free), /cannot enter/);
  });

  it('keeps vectors distinct, and their owners consistent', () => {
    assert.throws(() => index.unregister(graph, 1), /still has owners/);
    assert.throws(() => index.claim('12345678', 2 ** 31), /out of range/);
    index.remove(1);
    assert.throws(() => index.remove(1), /unused/);
    assert.throws(() => index.add('12345678', 1, vector), /Another node/);
    assert.throws(() => quantizer.quantize(vector, new Int8Array(32)), /wrong length/);
  });
});

describe('A column of vectors that is used wrongly', () => {
  it('takes only whole vectors of ascending documents', () => {
    const column = new VectorColumn(fieldOf('INT8', 4));
    column.add(5, new Uint8Array(4));
    assert.throws(() => column.add(4, new Uint8Array(4)), /out of order/);
    assert.throws(() => column.add(65_536, new Uint8Array(4)), /range/);
    assert.throws(() => column.add(6, new Uint8Array(3)), /wrong length/);
    const selection = new RowSelection(Uint16Array.of(1, 2, 3), [2, 1]);
    assert.throws(() => selection.fill(new Uint32Array(3)), /do not ascend/);
  });
});
