// A stand-in for a Redis with search, of which no build is packaged.
//
// A real Redis has the keys and the replication stream. Two commands that it replicates without
// changing anything have the names of Redis' internal index commands. A relay in front of it has
// the replies to FT._LIST, FT.INFO and the dumps echoed by a script, so that they stay in order.

import net from 'node:net';
import { RequestParser } from '../../../resp/index.js';
import { encodeRequest } from '../resp-connection.js';
import type { Moving } from './fixture.js';

/** Each field is its name, its type, and what follows in FT.INFO. */
export function infoOf(prefix: string, ...fields: string[]): unknown[] {
  const keys = ['key_type', 'HASH', 'prefixes', [prefix], 'default_score', '1'];
  const attributes = fields.map((field) => {
    const [name, ...rest] = field.split(' ');
    return ['identifier', name, 'attribute', name, 'type', ...rest];
  });
  return ['index_options', [], 'index_definition', keys, 'attributes', attributes, 'num_docs', 0];
}

export async function searchSource(moving: Moving, names = ['FT._CREATEIFNX', 'FT._DROPINDEXIFX']) {
  const renamed = `--rename-command publish ${names[0]} --rename-command spublish ${names[1]}`;
  const { redis, port } = await moving.redis(undefined, renamed);
  const source = {
    redis,
    url: '',
    /** By name, the reply to FT.INFO. */
    indexes: new Map<string, unknown>(),
    synonyms: [] as unknown[],
    dictionaries: new Map<string, unknown>(),
    /** The error that answers FT._LIST. */
    refusal: undefined as string | undefined,
  };
  const replyTo = ([command, name]: readonly Buffer[]): unknown => {
    const { indexes, refusal, synonyms } = source;
    if (String(command) === 'FT._LIST') return refusal ? { err: refusal } : [...indexes.keys()];
    if (String(command) === 'FT.SYNDUMP') return synonyms;
    if (String(command) === 'FT.DICTDUMP') return source.dictionaries.get(String(name)) ?? [];
    if (String(command) !== 'FT.INFO') return undefined;
    return indexes.get(String(name)) ?? { err: 'Unknown index name' };
  };
  const server = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port, host: '127.0.0.1', noDelay: true });
    const parser = new RequestParser({});
    parser.authenticated = true;
    near.on('error', () => {}).on('close', () => far.destroy());
    far.on('error', () => near.destroy()).pipe(near);
    near.on('data', (bytes: Buffer) => {
      parser.feed(bytes);
      for (let args = parser.next(); args !== undefined; args = parser.next()) {
        const reply = JSON.stringify(replyTo(args));
        const echo = reply && ['EVAL_RO', 'return cjson.decode(ARGV[1])', 0, reply];
        far.write(encodeRequest(echo || args));
      }
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  moving.atEnd(() => server.close());
  source.url = `redis://127.0.0.1:${(server.address() as net.AddressInfo).port}`;
  return source;
}
