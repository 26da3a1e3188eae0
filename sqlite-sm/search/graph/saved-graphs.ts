// The files of the graphs of one index.
//
//   NAME.TOKEN.vectors   the rows and facts of some pages; written again when one has changed
//   NAME.TOKEN.links     their lists; written each time
//   NAME.manifest        the center, the names of these files, and which nodes are linked
//
// The manifest is replaced last, so a crash leaves the files of the previous one. Linking goes on
// while a graph is saved: a node counts as linked only if it was before the first list was copied.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { toBuffer } from '../../base/bytes.js';
import type { Work } from '../../base/work.js';
import { PartReader, partOf } from '../base/arrays.js';
import { awaited, type Task } from '../base/scheduler.js';
import type { SegmentFiles } from '../base/segment-files.js';
import { type Metric, Quantizer } from '../vectors/quantizer.js';
import type { Graph } from './graph.js';
import type { GraphIndex } from './graph-index.js';
import { type GraphShape, type Pages, pageNodes, states } from './pages.js';

/** Raise it when the layout of pages changes. Graphs of another format are built again. */
const format = 1;
/** A file has about so many bytes at most. */
const chunkBytes = 8 * 1024 * 1024;

interface Manifest {
  /** The format, the metric and the shape. */
  readonly layout: string;
  /** By graph. */
  readonly nodeCounts: readonly number[];
  /** By the key of a chunk. */
  readonly files: readonly (readonly [key: string, name: string])[];
}

/** The vectors or the links of some pages. */
interface Chunk {
  readonly key: string;
  readonly kind: 'vectors' | 'links';
  readonly firstPage: number;
  readonly endPage: number;
}

export class SavedGraphs {
  readonly #name: string;
  readonly #files: SegmentFiles;
  readonly #random: () => number;
  /** By the key of a chunk: the file that the manifest names. */
  #saved = new Map<string, string>();

  /** `name` begins with the id of an index and a hyphen, and has no dot. */
  constructor(name: string, files: SegmentFiles, random: () => number) {
    assert(/^[^.-]+-[^.]*$/.test(name), 'Invalid name of a graph');
    this.#name = name;
    this.#files = files;
    this.#random = random;
  }

  /** Returns whether it has succeeded. No dead nodes may be removed meanwhile. */
  *save(index: GraphIndex, onWritten: (byteLength: number) => void): Task<boolean> {
    const { shape, quantizer, graphs } = index;
    const nodeCounts = graphs.map(({ nodeCount }) => nodeCount);
    const linked: Uint8Array[] = [];
    const files = new Map(this.#saved);
    let isWritten = true;
    for (const [at, nodeCount] of nodeCounts.entries()) {
      const graph = graphs[at]!;
      const flags = new Uint8Array(nodeCount);
      linked.push(flags);
      yield* graph.each(states.linked, (node) => {
        if (node < nodeCount) flags[node] = 1;
      });
      for (const chunk of chunksOf(graph, nodeCount)) {
        assert(graph.countOf(states.markedForDeletion) === 0, 'Dead nodes are being removed');
        const hasChanged = graph.changedPages.slice(chunk.firstPage, chunk.endPage).includes(true);
        if (!isWritten || (chunk.kind === 'vectors' && !hasChanged && files.has(chunk.key)))
          continue;
        const token = Math.floor(this.#random() * 2 ** 52).toString(36);
        const name = `${this.#name}.${token}.${chunk.kind}`;
        const parts = yield* copyOf(graph, chunk);
        files.set(chunk.key, name);
        isWritten = yield* this.#write(name, parts);
        onWritten(parts.length * parts[0]!.length);
      }
    }
    const manifest: Manifest = {
      layout: layoutOf(shape, quantizer.metric),
      nodeCounts,
      files: [...files],
    };
    const parts = [Buffer.from(JSON.stringify(manifest)), partOf(quantizer.center), ...linked];
    isWritten &&= yield* this.#write(`${this.#name}.manifest`, parts);
    if (isWritten) this.#saved = files;
    else for (const { changedPages } of graphs) changedPages.fill(true);
    this.#removeUnused(yield* this.#list());
    return isWritten;
  }

  /** Undefined if none is saved with this shape and metric. Its nodes have no owners. */
  *load(
    shape: GraphShape,
    metric: Metric,
    create: (quantizer: Quantizer) => GraphIndex | undefined,
  ): Task<GraphIndex | undefined> {
    const [names, own] = [yield* this.#list(), `${this.#name}.manifest`];
    const saved = names.includes(own) ? yield* this.#read(own) : undefined;
    const parts = saved && new PartReader(saved);
    const manifest = parts && (JSON.parse(toBuffer(parts.take(Uint8Array)).toString()) as Manifest);
    const fits = manifest?.layout === layoutOf(shape, metric);
    const index = fits
      ? create(new Quantizer(metric, parts!.take(Float64Array).slice()))
      : undefined;
    if (index !== undefined) this.#saved = new Map(manifest!.files);
    this.#removeUnused(names);
    for (const [at, nodeCount] of index ? manifest!.nodeCounts.entries() : []) {
      const graph = index!.graphs[at] ?? index!.addGraph();
      const linked = parts!.take(Uint8Array);
      while (graph.nodeCount < nodeCount) {
        graph.extend(Math.min(nodeCount, graph.nodeCount + 64 * pageNodes));
        yield;
      }
      const isWhole = yield* this.#loadPages(graph);
      yield* restoreNodes(index!, graph, isWhole ? linked : undefined);
    }
    return index;
  }

  *discard(): Task {
    this.#saved = new Map();
    this.#removeUnused(yield* this.#list());
  }

  /** Returns false if a file is missing or damaged, so that the links cannot be trusted. */
  *#loadPages(graph: Graph): Task<boolean> {
    let isWhole = true;
    for (const { key, kind, firstPage, endPage } of chunksOf(graph, graph.nodeCount)) {
      const parts = yield* this.#read(this.#saved.get(key)!);
      if (parts === undefined) {
        isWhole = false;
        this.#saved.delete(key);
      }
      for (const [at, part] of parts?.slice(0, endPage - firstPage).entries() ?? []) {
        partOfPage(graph.pages, firstPage + at, kind).set(part);
        yield;
      }
    }
    return isWhole;
  }

  #removeUnused(names: readonly string[]): void {
    const used = new Set(this.#saved.values());
    if (used.size > 0) used.add(`${this.#name}.manifest`);
    for (const name of names) if (!used.has(name)) this.#files.remove(name);
  }

  *#list(): Task<string[]> {
    const [indexId] = this.#name.split('-');
    const names = yield* awaited<readonly string[]>((done) => this.#files.list(indexId!, done));
    return names.filter((name) => name.startsWith(`${this.#name}.`));
  }

  #read(name: string): Task<readonly Uint8Array[] | undefined> {
    return awaited((done) => this.#files.read(name, done));
  }

  #write(name: string, parts: readonly Uint8Array[]): Task<boolean> {
    return awaited((done) => this.#files.write(name, parts, done));
  }
}

function layoutOf(shape: GraphShape, metric: Metric): string {
  return JSON.stringify([format, metric, shape]);
}

function chunksOf({ pages, position }: Graph, nodeCount: number): Chunk[] {
  const pageCount = Math.ceil(nodeCount / pageNodes);
  // The lists come first, so that they have few links to nodes that the manifest lacks.
  return (['links', 'vectors'] as const).flatMap((kind) => {
    const step = Math.ceil(chunkBytes / partOfPage(pages, 0, kind).length);
    return Array.from({ length: Math.ceil(pageCount / step) }, (_, at) => ({
      key: `${position} ${kind} ${at}`,
      kind,
      firstPage: at * step,
      endPage: Math.min(pageCount, (at + 1) * step),
    }));
  });
}

function partOfPage(pages: Pages, page: number, kind: Chunk['kind']): Uint8Array {
  const [start, end] = kind === 'vectors' ? [0, pages.listsAt] : [pages.listsAt, pages.listsEnd];
  return new Uint8Array(pages.bytes.buffer, pages.pageAt(page * pageNodes) + start, end - start);
}

function* copyOf(graph: Graph, { kind, firstPage, endPage }: Chunk): Work<Uint8Array[]> {
  const parts: Uint8Array[] = [];
  for (let page = firstPage; page < endPage; page++) {
    if (kind === 'vectors') graph.changedPages[page] = false;
    parts.push(new Uint8Array(partOfPage(graph.pages, page, kind)));
    yield;
  }
  return parts;
}

function* restoreNodes(index: GraphIndex, graph: Graph, linked: Uint8Array | undefined): Work {
  yield* graph.each(states.free, (node) => {
    if (linked?.[node] !== 1 || !index.register(graph, node)) return;
    graph.setState(node, states.linked);
    graph.deadCount++;
  });
  yield* graph.each(states.free, (node) => {
    if (graph.pages.hasVector(node) && index.register(graph, node)) graph.unlink(node);
  });
  yield* graph.chooseEntry();
}
