// Real documents and queries for the benchmark of search, from two Debian packages.

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';

export interface Corpus {
  readonly name: string;
  /** Each has the fields of `schema`, as names and values in turn. */
  readonly documents: readonly (readonly string[])[];
  /** By kind: the arguments of FT.SEARCH behind the index. */
  readonly queries: Readonly<Record<'tag' | 'two words' | 'sorted range', readonly string[][]>>;
}

export const schema = 'title TEXT text TEXT section TAG size NUMERIC SORTABLE'.split(' ');

const queryCount = 50;

/** The list of packages that `apt-get update` has fetched. */
export function packages(): Corpus {
  const text = execFileSync('apt-cache', ['dumpavail'], { maxBuffer: 2 ** 30, encoding: 'utf8' });
  const rows = text.split('\n\n').flatMap((record) => {
    const get = (name: string) => new RegExp(`^${name}: (.*)$`, 'm').exec(record)?.[1];
    const row = [get('Package'), get('Description'), get('Section'), get('Installed-Size') ?? '0'];
    return row.includes(undefined) ? [] : [row as string[]];
  });
  return corpusOf('packages', rows);
}

/** The definitions of `wordnet-base`. The size of one is its length. */
export function wordNet(root = ''): Corpus {
  const rows = ['noun', 'verb', 'adj', 'adv'].flatMap((part) =>
    fs
      .readFileSync(`${root}/usr/share/wordnet/data.${part}`, 'utf8')
      .split('\n')
      .filter((line) => /^\d/.test(line))
      .map((line) => {
        const [, section, , , word] = line.split(' ');
        const gloss = line.slice(line.indexOf('|') + 1).trim();
        return [word!.replaceAll('_', ' '), gloss, `lex${section}`, String(line.length)];
      }),
  );
  return corpusOf('WordNet', rows);
}

/** The queries come from evenly spaced documents, so common tags and words are asked for often. */
function corpusOf(name: string, rows: readonly (readonly string[])[]): Corpus {
  const wordsOf = ([, text]: readonly string[]) => text!.match(/\b[a-z]{5,}\b/g) ?? [];
  const usable = rows.filter((row) => wordsOf(row).length >= 2);
  const samples = Array.from(
    { length: queryCount },
    (_, at) => usable[Math.floor((at * usable.length) / queryCount)]!,
  );
  return {
    name,
    documents: rows.map(([title, text, section, size]) => {
      return ['title', title!, 'text', text!, 'section', section!, 'size', size!];
    }),
    queries: {
      tag: samples.map(([, , section]) => [`@section:{${section!.replace(/\W/g, '\\$&')}}`]),
      'two words': samples.map((row) => [wordsOf(row).slice(0, 2).join(' ')]),
      'sorted range': samples.map(([, , , size], at) => [
        `@size:[${size} ${Math.ceil(Number(size) * [1.01, 1.1, 1.5, 4][at % 4]!)}]`,
        'SORTBY',
        'size',
      ]),
    },
  };
}
