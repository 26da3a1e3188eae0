// The servers that store vectors, behind one interface. All get M 16, a construction EF of 200 and
// the cosine distance. Each vector has a `share` from 0 to 999 for filters.

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseInfo } from '../../cluster-scripts/replica-info.js';
import { cpuSeconds } from '../cpu-time.js';
import { program } from '../peers/redis.js';
import { type Command, type Connection, MeasuredServer } from '../search/measured-server.js';
import { neighbourCount, type Vectors } from './data.js';

export interface Search {
  /** Undefined: the default of the server. */
  readonly ef?: number | undefined;
  /** Only vectors whose share is below this. */
  readonly below?: number;
}

/** Gives the positions of the nearest vectors. */
export type Searcher = (vector: Buffer, search: Search) => Promise<number[]>;

export interface Store {
  readonly title: string;
  readonly pid: number;
  /** Resolves when all are stored and linked. */
  build(vectors: Vectors): Promise<void>;
  connect(): Promise<Searcher>;
  dispose(): void;
}

export function shareOf(position: number): number {
  return (position * 7919) % 1000;
}

export interface Dialect {
  create(dimensions: number): Command | undefined;
  write(position: number, vector: Buffer): Command;
  search(vector: Buffer, search: Search): Command;
  positionsOf(reply: unknown): number[];
}

export const searchIndex: Dialect = {
  create: (dimensions) =>
    (
      'FT.CREATE index PREFIX 1 v: SCHEMA share NUMERIC ' +
      `vector VECTOR HNSW 6 TYPE FLOAT32 DIM ${dimensions} DISTANCE_METRIC COSINE`
    ).split(' '),
  write: (at, vector) => ['HSET', `v:${at}`, 'vector', vector, 'share', `${shareOf(at)}`],
  search(vector, { ef, below }) {
    const filter = below === undefined ? '*' : `@share:[0 (${below}]`;
    const tuning = ef === undefined ? '' : ` EF_RUNTIME ${ef}`;
    const query = `${filter}=>[KNN ${neighbourCount} @vector $vector${tuning}]`;
    return [
      'FT.SEARCH',
      'index',
      query,
      'NOCONTENT',
      'DIALECT',
      '2',
      'PARAMS',
      '2',
      'vector',
      vector,
    ];
  },
  positionsOf: (reply) => (reply as string[]).slice(1).map((key) => Number(key.slice(2))),
};

export function vectorSet(quantization: 'Q8' | 'NOQUANT'): Dialect {
  return {
    create: () => undefined,
    write: (at, vector) => [
      ...['VADD', 'set', 'FP32', vector, `${at}`, quantization],
      ...['SETATTR', `{"share":${shareOf(at)}}`],
    ],
    // A thread for each query would cost Redis more processor time.
    search: (vector, { ef, below }) => [
      ...['VSIM', 'set', 'FP32', vector, 'COUNT', `${neighbourCount}`, 'NOTHREAD'],
      ...(ef === undefined ? [] : ['EF', `${ef}`]),
      ...(below === undefined ? [] : ['FILTER', `.share < ${below}`]),
    ],
    positionsOf: (reply) => (reply as string[]).map(Number),
  };
}

export class RespStore implements Store {
  readonly title: string;
  readonly server: MeasuredServer;
  readonly dialect: Dialect;

  constructor(title: string, server: MeasuredServer, dialect: Dialect) {
    this.title = title;
    this.server = server;
    this.dialect = dialect;
  }

  static async redis(title: string, port: number, dialect: Dialect): Promise<RespStore> {
    return new RespStore(title, await MeasuredServer.redis(port, program), dialect);
  }

  get pid(): number {
    return this.server.pid;
  }

  build(vectors: Vectors): Promise<void> {
    return this.load(vectors);
  }

  async load(vectors: Vectors): Promise<void> {
    const create = this.dialect.create(vectors.dimensions);
    if (create !== undefined) await this.server.client.call(...create);
    await this.write(vectors);
  }

  /** Stores them from this position on. */
  write(vectors: Vectors, first = 0, client: Connection = this.server.client): Promise<void> {
    return client.load(0, vectors.count, (at) => this.dialect.write(first + at, vectors.at(at)));
  }

  async connect(): Promise<Searcher> {
    const { dialect } = this;
    const client = await this.server.connect();
    return async (vector, search) =>
      dialect.positionsOf(await client.call(...dialect.search(vector, search)));
  }

  dispose(): void {
    this.server.dispose();
  }
}

export class HoltStore extends RespStore {
  static async start(title: string, port: number, dialect: Dialect): Promise<HoltStore> {
    const checkout = join(import.meta.dirname, '../../..');
    return new HoltStore(title, await MeasuredServer.holt(port, checkout), dialect);
  }

  override async build(vectors: Vectors): Promise<void> {
    await this.load(vectors);
    await this.linked(vectors.count);
  }

  /** Resolves when it has written its keys back and saved its graph, so that it is idle. */
  async settle(): Promise<void> {
    for (let before = -1, now = 0; now - before > 0.05 || before < 0;) {
      before = cpuSeconds([this.pid]);
      await sleep(2500);
      now = cpuSeconds([this.pid]);
    }
  }

  /** From INFO search. */
  async figure(name: string): Promise<number> {
    const info = parseInfo(String(await this.server.client.call('INFO', 'search')));
    return Number(info.get(`search_${name}`));
  }

  /** Resolves when the graph has about so many vectors, and none waits. */
  async linked(count: number): Promise<void> {
    const isDone = async (): Promise<boolean> =>
      (await this.figure('graph_vectors')) >= 0.99 * count &&
      (await this.figure('backlog_keys')) + (await this.figure('unlinked_vectors')) === 0;
    while (!(await isDone())) await sleep(100);
  }
}
