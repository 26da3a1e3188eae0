// PostgreSQL with pgvector, as it is fastest: prepared statements, vectors in binary, all data in
// its buffers, and the index built after the rows are loaded.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { Failure } from '../../cluster-scripts/failure.js';
import { neighbourCount, type Vectors } from './data.js';
import type { Searcher, Store } from './stores.js';

const rowsPerInsert = 200;
/** PostgreSQL does not run as root. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

export class PostgresStore implements Store {
  readonly title = 'pgvector';
  readonly #directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
  readonly #port: number;
  readonly #process: ChildProcess;

  private constructor(port: number) {
    const options = { ...user, cwd: this.#directory, stdio: 'ignore' } as const;
    process.on('exit', () => this.dispose());
    if (user !== undefined) fs.chownSync(this.#directory, user.uid, user.gid);
    try {
      execFileSync('initdb', ['-D', 'data', '-U', 'bench', '-A', 'trust', '--no-sync'], options);
    } catch {
      throw new Failure('initdb of a PostgreSQL with pgvector must be on the PATH');
    }
    const settings = ['shared_buffers=2GB', 'maintenance_work_mem=2GB', 'jit=off', `port=${port}`];
    settings.push('max_parallel_maintenance_workers=0', 'unix_socket_directories=');
    this.#port = port;
    this.#process = spawn(
      'postgres',
      ['-D', 'data', ...settings.flatMap((each) => ['-c', each])],
      options,
    );
  }

  static async start(port: number): Promise<PostgresStore> {
    const store = new PostgresStore(port);
    for (;;) {
      try {
        await (await store.#client()).end();
        return store;
      } catch (cause) {
        if (store.#process.exitCode !== null) throw new Error('postgres has exited', { cause });
        await sleep(100);
      }
    }
  }

  get pid(): number {
    return this.#process.pid!;
  }

  async build(vectors: Vectors): Promise<void> {
    const client = await this.#client();
    await client.query('CREATE EXTENSION vector');
    await client.query(
      `CREATE TABLE items (id int, v vector(${vectors.dimensions}) STORAGE PLAIN)`,
    );
    const rows = Array.from({ length: rowsPerInsert }, (_, at) => `($1::int + ${at}, $${at + 2})`);
    const text = `INSERT INTO items VALUES ${rows.join()}`;
    for (let first = 0; first < vectors.count; first += rowsPerInsert) {
      const values = [first, ...rows.map((_, at) => binaryOf(vectors.at(first + at)))];
      await client.query({ name: 'insert', text, values });
    }
    await client.query(
      'CREATE INDEX ON items USING hnsw (v vector_cosine_ops) WITH (m = 16, ef_construction = 200)',
    );
    await client.query('VACUUM ANALYZE items');
  }

  async connect(): Promise<Searcher> {
    const client = await this.#client();
    await client.query('SET plan_cache_mode = force_generic_plan; SET enable_seqscan = off');
    const text = `SELECT id FROM items ORDER BY v <=> $1 LIMIT ${neighbourCount}`;
    let presentEf: number | undefined;
    return async (vector, { ef }) => {
      if (ef !== presentEf) await client.query(`SET hnsw.ef_search = ${ef}`);
      presentEf = ef;
      const query = { name: 'search', text, values: [binaryOf(vector)] };
      return (await client.query<{ id: number }>(query)).rows.map(({ id }) => id);
    };
  }

  dispose(): void {
    this.#process?.kill('SIGQUIT');
    fs.rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5 });
  }

  async #client(): Promise<pg.Client> {
    const client = new pg.Client({
      host: '127.0.0.1',
      port: this.#port,
      user: 'bench',
      database: 'postgres',
    });
    await client.on('error', () => {}).connect();
    return client;
  }
}

function binaryOf(vector: Buffer): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), vector]).swap32();
  bytes.writeUInt16BE(vector.length / 4);
  return bytes;
}
