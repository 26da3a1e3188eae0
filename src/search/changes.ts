// The commands that change the catalog, and FT.DEL. Each reads the index first, so a refusal costs
// no log entry. A change of the catalog is committed only if the index is still the same.

import { type ErrorReply, errorReply, isErrorReply, type Reply } from '../../resp/internal.js';
import {
  Arguments,
  bytesOfArguments,
  type CatalogEntry,
  compileKeyFilter,
  entryCallName,
  featureMarksOf,
  featureVersions,
  type IndexChange,
  type IndexDefinition,
  indexChanged,
  indexExists,
  isValidTerm,
  lowerCaseOfBytes,
  membership,
  noPermission,
  noSuchAlias,
  parseCreate,
  SearchError,
  type Task,
  termBytesMax,
  unknownIndex,
  type WordChange,
  withFields,
} from '../../sqlite-sm/internal.js';
import { needsUpgradeReply, unknownElsewhereReply } from '../link/index.js';
import { limits } from '../options/index.js';
import { awaitDeletion, commit, commitInAll } from './catalog-commit.js';
import { type ClientCall, randomToken, type SearchClient, type SearchContext } from './context.js';
import { Query } from './query.js';

type Change = IndexChange | WordChange;

/** What a command wants, given the index that `name` stands for. */
interface Wish {
  readonly name: string;
  changeOf(entry: CatalogEntry | undefined): Change | ErrorReply;
  /** What it settles for while a group has members of an earlier release. */
  readonly fallback?: Wish;
}

type Parse = (args: Arguments, newId: string) => Wish;

const nameBytesMax = 1024;
const wordCountMax = 10_000;
const triesMax = 10;
/** Redis has a capital I only here, and Redis OM for .NET compares the text. */
const nothingToDrop = errorReply('Unknown Index name');

const parsers: Readonly<Record<string, Parse>> = {
  'ft.create'(args, id) {
    const name = takeName(args);
    const { hasUnicodeWords, ...definition } = parseCreate(args);
    const creating = (rules: Pick<IndexDefinition, 'hasUnicodeWords'>): Wish => {
      const stored = storedOf({ ...definition, ...rules });
      return {
        name,
        changeOf: (entry) => (entry ? indexExists : { kind: 'create', id, name, ...stored }),
      };
    };
    if (hasUnicodeWords === false) return creating({});
    const wish = creating({ hasUnicodeWords: true });
    return hasUnicodeWords ? wish : { ...wish, fallback: creating({}) };
  },
  'ft.alter'(args, newId) {
    const [name, rest] = [takeName(args), args.rest()];
    return ofIndex(name, ({ id, definition }) => {
      const altered = withFields(JSON.parse(definition) as IndexDefinition, new Arguments(rest));
      return { kind: 'alter', id, newId, ...storedOf(altered) };
    });
  },
  'ft.synupdate'(args) {
    const [name, group] = [takeName(args), checkedWord(args.take('group'))];
    // Queries are expanded, so there is no scan.
    args.accept('SKIPINITIALSCAN');
    const words = takeWords(args).map((word) => membership(lowerCaseOfBytes(word), group));
    return ofIndex(name, (entry) => ({
      kind: 'addSynonyms',
      id: entry.id,
      name: entry.name,
      words,
    }));
  },
  'ft.dropindex': (args) => dropping(args, 'DD', true),
  'ft.drop': (args) => dropping(args, 'KEEPDOCS', false),
  'ft.aliasadd': (args) => aliasing(args, 'addAlias'),
  'ft.aliasupdate': (args) => aliasing(args, 'moveAlias'),
  'ft.aliasdel'(args) {
    const alias = takeName(args);
    return {
      name: alias,
      changeOf: (entry) =>
        entry?.aliases.includes(alias) ? { kind: 'removeAlias', id: entry.id, alias } : noSuchAlias,
    };
  },
};

export function* changeCatalog(
  context: SearchContext,
  client: SearchClient,
  call: ClientCall,
): Task<Reply> {
  const texts = bytesOfArguments(call.args);
  const [command, args] = [texts[0]!.toLowerCase(), new Arguments(texts, 1)];
  if (command === 'ft.dictadd' || command === 'ft.dictdel') {
    const kind = command === 'ft.dictadd' ? 'addWords' : 'removeWords';
    const name = checkedWord(args.take('dictionary'));
    return yield* commit(context, call.db, { kind, name, words: takeWords(args) });
  }
  if (command === 'ft.del') return yield* deleteDocument(context, client, call, args);
  let wish = parsers[command]!(args, randomToken(context));
  for (let tries = 1; ; tries++) {
    const entry = yield* readEntry(context, client, call, wish.name);
    if (entry !== undefined && 'kind' in entry) return entry;
    const change = wish.changeOf(entry);
    if (change.kind === 'error') return change;
    const isDeleting = change.kind === 'drop' && change.deletesDocuments;
    // An alias is taken from the index that has it.
    const loser =
      change.kind === 'moveAlias'
        ? yield* readEntry(context, client, call, change.alias)
        : undefined;
    if (loser !== undefined && 'kind' in loser) return loser;
    const indexes = [change.kind === 'create' ? change : entry!, ...(loser ? [loser] : [])];
    const prefixes = () =>
      indexes.flatMap(({ definition }) => (JSON.parse(definition) as IndexDefinition).prefixes);
    if (!client.mayUse(call, prefixes, isDeleting)) return noPermission;
    const reply = yield* commit(context, call.db, change);
    if (!isErrorReply(reply)) {
      return (isDeleting ? yield* awaitDeletion(context, call.db, change.id) : undefined) ?? reply;
    }
    // The first comes if a leader has an earlier release, and the second if only a follower has.
    const isTooNew = reply === unknownElsewhereReply || reply.text === needsUpgradeReply.text;
    if (isTooNew && wish.fallback !== undefined) wish = wish.fallback;
    else if (reply.text !== indexChanged.text || tries >= triesMax) return reply;
  }
}

/** As in Redis, it is DEL, with or without DD. But a key outside the index's prefixes stays. */
function* deleteDocument(
  context: SearchContext,
  client: SearchClient,
  call: ClientCall,
  args: Arguments,
): Task<Reply> {
  const [name, key] = [takeName(args), args.take('document')];
  args.accept('DD');
  if (!args.isAtEnd) throw args.unknown();
  const entry = (yield* readEntry(context, client, call, name)) ?? errorReply(unknownIndex);
  if ('kind' in entry) return entry;
  const { prefixes } = JSON.parse(entry.definition) as IndexDefinition;
  if (!client.mayUse(call, () => prefixes, true)) return noPermission;
  const mayExist = key.length <= limits.keyBytesMax;
  if (!mayExist || !prefixes.some((prefix) => key.startsWith(prefix))) return 0;
  const deletion = [Buffer.from('del'), Buffer.from(key, 'latin1')];
  return yield* commitInAll(context, call.db, deletion, featureVersions.search);
}

function* readEntry(
  context: SearchContext,
  { isReadonly, protocol, userName }: SearchClient,
  { db }: ClientCall,
  name: string,
): Task<CatalogEntry | ErrorReply | undefined> {
  // The change is checked instead.
  const client = {
    isClosed: false,
    isReadonly,
    protocol,
    userName,
    mayUse: () => true,
    readablePrefixes: () => undefined,
  };
  const args = [Buffer.from(entryCallName), Buffer.from(name, 'latin1')];
  const result = yield* new Query(context, client).run([{ db, args }]);
  const reply = 'kind' in result ? result : result.replies[0]!;
  if (!isErrorReply(reply)) return JSON.parse(String(reply)) as CatalogEntry;
  return reply.text === unknownIndex ? undefined : reply;
}

function takeName(args: Arguments): string {
  const name = args.take('index');
  if (name.length <= nameBytesMax) return name;
  throw new SearchError(`The name of an index or alias can have at most ${nameBytesMax} bytes`);
}

function storedOf(definition: IndexDefinition): Pick<CatalogEntry, 'definition'> {
  compileKeyFilter(definition);
  return { definition: JSON.stringify(definition), ...featureMarksOf(definition) };
}

function takeWords(args: Arguments): string[] {
  const words = [args.take('term'), ...args.rest()];
  if (words.length <= wordCountMax) return words.map(checkedWord);
  throw new SearchError(`A command can add or remove at most ${wordCountMax} terms`);
}

function checkedWord(word: string): string {
  if (isValidTerm(word)) return word;
  throw new SearchError(
    `A term, group or dictionary needs 1 to ${termBytesMax} bytes and no newline`,
  );
}

function ofIndex(name: string, changeOf: (entry: CatalogEntry) => Change): Wish {
  return { name, changeOf: (entry) => (entry ? changeOf(entry) : errorReply(unknownIndex)) };
}

/** `deletesWith`: whether the documents are deleted with the option, or without it. */
function dropping(args: Arguments, option: string, deletesWith: boolean): Wish {
  const name = takeName(args);
  const deletesDocuments = args.accept(option) === deletesWith;
  // redis-py sends an empty argument in the place of the option.
  args.accept('');
  if (!args.isAtEnd) throw args.unknown();
  return {
    name,
    changeOf: (entry) => (entry ? { kind: 'drop', id: entry.id, deletesDocuments } : nothingToDrop),
  };
}

function aliasing(args: Arguments, kind: 'addAlias' | 'moveAlias'): Wish {
  const [alias, name] = [takeName(args), takeName(args)];
  return ofIndex(name, (entry) => {
    if (entry.name !== name) throw new SearchError(`${unknownIndex} (or name is an alias itself)`);
    return { kind, id: entry.id, alias };
  });
}
