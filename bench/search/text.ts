// The parts of the search benchmark that concern the text index.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { packages, wordNet } from './corpus.js';
import { type Command, MeasuredServer } from './measured-server.js';
import { checkout, create, inTurn, port, report, timeOfEach, warmUp } from './measuring.js';

const search = (query: string): Command => ['FT.SEARCH', 'index', query];

/** Waits until the index is complete. */
async function mebibytesOf({ client }: MeasuredServer): Promise<number> {
  await client.call('CONFIG', 'SET', 'search-timeout', '0');
  const info = (await client.call('FT.INFO', 'index')) as unknown[];
  return Number(info[info.indexOf('total_index_memory_sz_mb') + 1]);
}

async function compare(title: string, servers: MeasuredServer[], commands: Command[]) {
  const measures = servers.map((server) => () => timeOfEach(server, commands));
  report(title, 'µs', ...(await inTurn(9, ...measures)));
}

/** An index of only text fields, in this build and in another one. */
export async function text(other: string): Promise<void> {
  const servers = [
    await MeasuredServer.holt(port, checkout),
    await MeasuredServer.holt(port + 50, resolve(other)),
  ];
  const createIndex = [...create, 'title', 'TEXT', 'text', 'TEXT'];
  const load = async (documents: readonly (readonly string[])[], count: number) => {
    for (const { client } of servers) {
      await client.call('FLUSHALL');
      await client.load(0, count, (at) => [
        'HSET',
        `doc:${at}`,
        ...documents[at % documents.length]!.slice(0, 4),
      ]);
      await client.call('SAVE');
      await client.call(...createIndex);
    }
    return (await Promise.all(servers.map(mebibytesOf))) as [number, number];
  };
  const definitions = wordNet();
  for (const { name, documents } of [packages(), definitions]) {
    report(`${name}, memory`, 'MiB', ...(await load(documents, documents.length)));
    const measures = servers.map((server) => async () => {
      await server.client.call('FT.DROPINDEX', 'index');
      const build = () => server.client.call(...createIndex).then(() => mebibytesOf(server));
      return (await server.processorTime(build)) / documents.length;
    });
    report(`${name}, indexing`, 'µs', ...(await inTurn(5, ...measures)));
  }
  report('1,000,000 definitions, memory', 'MiB', ...(await load(definitions.documents, 1_000_000)));
  const common = ['from', 'having', 'who', 'used', 'he', 'his', 'one', 'small'];
  const pairs = common.flatMap((word, at) => common.slice(at + 1).map((next) => [word, next]));
  for (const [title, operator, warmUpCount] of [
    ['both', ' ', 180],
    ['either', '|', 1],
  ] as const) {
    const commands = pairs.map((pair) => search(pair.join(operator)));
    // In turns, because an idle server discards its optimized code.
    await inTurn(warmUpCount, ...servers.map((server) => () => timeOfEach(server, commands)));
    await compare(`${title} of two common words`, servers, commands);
  }
  for (const server of servers) server.dispose();
}

/** Each term is two words of WordNet, and a document has ten. The queried terms end in a digit. */
export async function vocabulary(): Promise<void> {
  const titles = wordNet().documents.map(([, title]) => title!);
  const words = [...new Set(titles.filter((title) => /^[a-z]{3,7}$/.test(title)))];
  const termAt = (at: number): string =>
    words[at % words.length]! + words[(at + 61 * Math.floor(at / words.length)) % words.length]!;
  const asked = Array.from({ length: 100 }, (_, at) => `${termAt(1997 * at)}qx`);
  const servers: MeasuredServer[] = [];
  for (const count of [200_000, 20_000]) {
    const server = await MeasuredServer.holt(port + 50 * servers.length, checkout);
    servers.push(server);
    await server.client.call(...create, 'text', 'TEXT', 'NOSTEM');
    await server.client.load(0, count, (at) => {
      const terms = Array.from({ length: 10 }, (_, offset) => termAt(10 * at + offset));
      // The ten matches of a query are spread over the whole index.
      const match = (1000 * at) / count;
      if (Number.isInteger(match)) terms[0] = asked[match % 100]! + Math.floor(match / 100);
      return ['HSET', `doc:${at}`, 'text', terms.join(' ')];
    });
    await mebibytesOf(server);
    await server.client.call('SAVE');
  }
  for (const form of ['word*', '%word0%']) {
    const commands = asked.map((word) => search(form.replace('word', word)));
    for (const server of servers) {
      assert.deepEqual(await server.client.call(...commands[7]!, 'LIMIT', '0', '0'), [10]);
      await warmUp(server, commands);
    }
    await compare(`${form}, 2,000,000 terms ÷ 200,000`, servers, commands);
  }
  for (const server of servers) server.dispose();
}

/** The words to look for come from the dictionary of ICU, which Holt does not use. */
export async function cjk(root = ''): Promise<void> {
  const server = await MeasuredServer.holt(port, checkout);
  const { client } = server;
  for (const [language, locale] of [
    ['chinese', 'zh_CN'],
    ['japanese', 'ja'],
  ] as const) {
    const pages = fs
      .readdirSync(`${root}/usr/share/man/${locale}`, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => String(gunzipSync(fs.readFileSync(join(parentPath, name)))));
    await client.call('FLUSHALL');
    await client.call('FT.CREATE', 'index', 'LANGUAGE', language, 'SCHEMA', 'text', 'TEXT');
    await client.load(0, pages.length, (at) => ['HSET', `${at}`, 'text', pages[at]!]);
    report(`${language}, ${pages.length} pages`, 'MiB', await mebibytesOf(server));
    const segmenter = new Intl.Segmenter(locale.slice(0, 2), { granularity: 'word' });
    const words = pages
      .flatMap((page) => [...segmenter.segment(page.slice(page.length / 2).slice(0, 200))])
      .flatMap(({ segment, isWordLike }) => (isWordLike && segment >= '\u3005' ? [segment] : []));
    for (const length of [1, 2, 3, 4]) {
      const chosen = [...new Set(words.filter((word) => word.length === length))].slice(0, 100);
      let [containing, found, hitCount] = [0, 0, 0];
      for (const word of chosen) {
        const reply = await client.call(...search(word), 'NOCONTENT', 'LIMIT', '0', '9999');
        const hits = (reply as string[]).slice(1);
        containing += pages.filter((page) => page.includes(word)).length;
        found += hits.filter((key) => pages[Number(key)]!.includes(word)).length;
        hitCount += hits.length;
      }
      report(
        `  ${chosen.length} words of length ${length}`,
        `pages; ${hitCount} hits`,
        found,
        containing,
      );
    }
  }
  server.dispose();
}
