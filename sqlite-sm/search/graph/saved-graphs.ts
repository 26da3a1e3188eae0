// The files of the graphs of one index.
//
//   NAME.G.C.vectors    the rows and facts of some pages of graph G; written when they have changed
//   NAME.G.C.links      their lists; written each time
//   NAME.manifest       the center, and which nodes were linked when the saving began; written last
//
// Linking goes on while a graph is saved, and a crash can leave newer files beside the manifest.
// That does no harm: a node counts as linked only if the manifest says so, for the vector that it
// has now.

import { Buffer } from 'node:buffer';
import type { Work } from '../../base/work.js';
import { bufferView, PartReader, partOf } from '../base/arrays.js';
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
  readonly format: number;
  readonly metric: Metric;
  readonly shape: GraphShape;
  /** Tells these files from those of an earlier graph with the same name. */
  readonly id: number;
  /** Counts the attempts to save. */
  readonly serial: number;
  readonly graphs: readonly { readonly nodeCount: number; readonly generation: number }[];
}

/** The first part of a file of pages. */
interface ChunkHeader extends Pick<Manifest, 'id' | 'serial'> {
  readonly generation: number;
}

interface Chunk {
  readonly name: string;
  readonly kind: 'vectors' | 'links';
  readonly firstPage: number;
  readonly endPage: number;
}

export class SavedGraphs {
  readonly #name: string;
  readonly #files: SegmentFiles;
  #id: number;
  #serial = 0;

  /** `name` begins with the id of an index and a hyphen, and has no dot. */
  constructor(name: string, files: SegmentFiles, random: () => number) {
    this.#name = name;
    this.#files = files;
    this.#id = Math.floor(random() * 2 ** 52);
  }

  /** Returns how many bytes it has written. No dead nodes may be removed meanwhile. */
  *save(index: GraphIndex): Task<number> {
    const [id, serial] = [this.#id, ++this.#serial];
    const graphs = index.graphs.map(({ nodeCount, generation }) => ({ nodeCount, generation }));
    const checks: Uint8Array[] = [];
    for (const [at, { nodeCount }] of graphs.entries()) {
      checks.push(partOf(yield* checksOf(index.graphs[at]!, nodeCount)));
    }
    let byteLength = 0;
    for (const [at, { nodeCount, generation }] of graphs.entries()) {
      const graph = index.graphs[at]!;
      for (const chunk of this.#chunksOf(graph, nodeCount)) {
        const { kind, firstPage, endPage } = chunk;
        const { changedPages } = graph;
        if (kind === 'vectors' && !changedPages.slice(firstPage, endPage).includes(true)) continue;
        const parts = [jsonPart({ id, serial, generation } satisfies ChunkHeader)];
        for (let page = firstPage; page < endPage; page++) {
          if (kind === 'vectors') changedPages[page] = false;
          parts.push(new Uint8Array(partOfPage(graph.pages, page, kind)));
          byteLength += parts.at(-1)!.length;
          yield;
        }
        if (yield* this.#write(chunk.name, parts)) continue;
        if (kind === 'vectors') changedPages[firstPage] = true;
        return byteLength;
      }
    }
    const { shape, quantizer } = index;
    const manifest: Manifest = { format, metric: quantizer.metric, shape, id, serial, graphs };
    yield* this.#write(`${this.#name}.manifest`, [
      jsonPart(manifest),
      partOf(quantizer.center),
      ...checks,
    ]);
    return byteLength;
  }

  /** Undefined if none is saved with this shape and metric. Its nodes have no owners. */
  *load(
    shape: GraphShape,
    metric: Metric,
    create: (quantizer: Quantizer) => GraphIndex | undefined,
  ): Task<GraphIndex | undefined> {
    const name = `${this.#name}.manifest`;
    const names = yield* this.#list();
    const saved = names.includes(name) ? yield* this.#read(name) : undefined;
    const parts = saved && new PartReader(saved);
    const manifest = parts && jsonOf<Manifest>(parts.take(Uint8Array));
    const wanted = JSON.stringify([format, metric, shape]);
    if (
      !manifest ||
      JSON.stringify([manifest.format, manifest.metric, manifest.shape]) !== wanted
    ) {
      for (const each of names) this.#files.remove(each);
      return undefined;
    }
    const index = create(new Quantizer(metric, parts.take(Float64Array).slice()));
    if (index === undefined) return undefined;
    this.#id = manifest.id;
    // The last attempt may have left files with the next number.
    this.#serial = manifest.serial + 1;
    for (const [at, { nodeCount, generation }] of manifest.graphs.entries()) {
      const graph = index.graphs[at] ?? index.addGraph();
      const checks = parts.take(Int32Array);
      while (graph.nodeCount < nodeCount) {
        graph.extend(Math.min(nodeCount, graph.nodeCount + 64 * pageNodes));
        yield;
      }
      const isWhole = yield* this.#loadPages(graph, { ...manifest, generation });
      graph.generation = isWhole ? generation : generation + 1;
      yield* restoreNodes(index, graph, isWhole ? checks : undefined);
    }
    return index;
  }

  /**
   * Returns false if a file is missing, damaged or too old, so that the links cannot be trusted.
   */
  *#loadPages(graph: Graph, expected: ChunkHeader): Task<boolean> {
    let isWhole = true;
    for (const { name, kind, firstPage, endPage } of this.#chunksOf(graph, graph.nodeCount)) {
      const [first, ...parts] = (yield* this.#read(name)) ?? [];
      const header = first && jsonOf<ChunkHeader>(first);
      const isOwn = header?.id === expected.id && parts.length >= endPage - firstPage;
      const isFit =
        kind === 'vectors' ||
        (isOwn && header.serial >= expected.serial && header.generation === expected.generation);
      if (!isOwn || !isFit) {
        isWhole = false;
        if (kind === 'vectors') graph.changedPages[firstPage] = true;
        continue;
      }
      for (let page = firstPage; page < endPage; page++) {
        partOfPage(graph.pages, page, kind).set(parts[page - firstPage]!);
        yield;
      }
    }
    return isWhole;
  }

  #chunksOf({ pages, position }: Graph, nodeCount: number): Chunk[] {
    const pageCount = Math.ceil(nodeCount / pageNodes);
    return (['vectors', 'links'] as const).flatMap((kind) => {
      const step = Math.ceil(chunkBytes / partOfPage(pages, 0, kind).length);
      return Array.from({ length: Math.ceil(pageCount / step) }, (_, at) => ({
        name: `${this.#name}.${position}.${at}.${kind}`,
        kind,
        firstPage: at * step,
        endPage: Math.min(pageCount, (at + 1) * step),
      }));
    });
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

function partOfPage(pages: Pages, page: number, kind: Chunk['kind']): Uint8Array {
  const [start, end] = kind === 'vectors' ? [0, pages.listsAt] : [pages.listsAt, pages.listsEnd];
  return new Uint8Array(pages.bytes.buffer, pages.pageAt(page * pageNodes) + start, end - start);
}

/** A part of the fingerprint that is never 0. */
function checkOf({ pages }: Graph, node: number): number {
  return pages.words[pages.fingerprintAt(node) >>> 2]! | 1;
}

/** By node: its check if it is linked, or 0. */
function* checksOf(graph: Graph, nodeCount: number): Work<Int32Array> {
  const checks = new Int32Array(nodeCount);
  yield* graph.each(states.linked, (node) => {
    if (node < nodeCount) checks[node] = checkOf(graph, node);
  });
  return checks;
}

function* restoreNodes(index: GraphIndex, graph: Graph, checks: Int32Array | undefined): Work {
  yield* graph.each(states.free, (node) => {
    const isLinked = graph.pages.hasVector(node) && checks?.[node] === checkOf(graph, node);
    if (!isLinked || !index.register(graph, node)) return;
    graph.setState(node, states.linked);
    graph.deadCount++;
  });
  yield* graph.each(states.free, (node) => {
    if (graph.pages.hasVector(node) && index.register(graph, node)) graph.unlink(node);
  });
  yield* graph.chooseEntry();
}

function jsonPart(value: object): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

function jsonOf<Value>(part: Uint8Array): Value {
  return JSON.parse(bufferView(part).toString()) as Value;
}
