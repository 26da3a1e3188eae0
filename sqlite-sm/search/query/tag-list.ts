// `{tag | tag …}`. Unlike in Redis, only `{`, `}`, `|`, `\` and a leading `$` need a backslash, and
// `*` at either end.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { TagField } from '../schema/definition.js';
import { foldTag, isSpace, normalTag, tagBytesMax } from '../text/tags.js';
import { emptyNotIndexed } from './fields.js';
import { combined, none } from './nodes.js';
import { affixPattern, wildcardPattern } from './patterns.js';
import { type Scanner, unescaped } from './scanner.js';
import type { Pattern, Query } from './syntax.js';

/** A backslash before a letter or digit is a part of the tag. */
const escapedOrSpaces = /\\([^0-9A-Za-z\x80-\xff])|( )[\t-\r ]+/g;

/** Stands for a field that the index lacks, so that its tags are still checked. */
const unknownField: TagField = {
  type: 'TAG',
  identifier: '',
  name: '',
  separator: '',
  isUnindexed: true,
  indexesEmpty: true,
};

/** The scanner is behind the opening brace. */
export function* readTagList(
  scanner: Scanner,
  position: number,
  field = unknownField,
): Work<Query> {
  const parts: Query[] = [];
  do {
    scanner.countItem();
    const text = readTag(scanner, field);
    if (typeof text !== 'string') scanner.countPattern();
    parts.push({ kind: 'tag', text, field: position });
    if (scanner.isPauseDue()) yield;
    scanner.peekPunctuation();
  } while (scanner.acceptHere('|'));
  if (!scanner.acceptHere('}')) throw scanner.error();
  return field.isUnindexed ? none : combined('or', parts)!;
}

function readTag(scanner: Scanner, field: TagField): Bytes | Pattern {
  const first = scanner.peekPunctuation();
  if (first === 'w' && scanner.isAtWildcard && isQuotedTag(scanner, scanner.at + 1)) {
    const pattern = scanner.wildcard();
    if (pattern === '') return tagOf('', false, false, field);
    return wildcardPattern(foldTag(limited(pattern), field));
  }
  const isOpenAtStart = scanner.acceptHere('*');
  const text = readText(scanner);
  return tagOf(text, isOpenAtStart, scanner.acceptHere('*'), field);
}

function readText(scanner: Scanner): Bytes {
  const first = scanner.current;
  if (first === '$') return scanner.termParameter();
  const isQuoted = (first === '"' || first === "'") && isQuotedTag(scanner, scanner.at);
  return isQuoted ? unescaped(scanner.quoted()) : readUnquoted(scanner);
}

/** Whether the quote at `start` is closed at the end of the tag. */
function isQuotedTag(scanner: Scanner, start: number): boolean {
  const { text } = scanner;
  let at = scanner.closingQuote(start) + 1;
  if (at === 0) return false;
  if (text[at] === '*') at++;
  while (isSpace(text.charCodeAt(at))) at++;
  return text[at] === '|' || text[at] === '}';
}

/** Stops before a `*` at the end. As in Redis, the words of a tag are joined by single spaces. */
function readUnquoted(scanner: Scanner): Bytes {
  const { text, at: start } = scanner;
  let end = start;
  let endsWithStar = false;
  let isPlain = true;
  for (let at = start; at < text.length; at++) {
    const character = text[at];
    if (character === '|' || character === '}' || character === '{') break;
    if (isSpace(text.charCodeAt(at))) continue;
    if (at > end || character === '\\') isPlain = false;
    if (character === '\\' && at + 1 < text.length) at++;
    endsWithStar = character === '*';
    end = at + 1;
  }
  scanner.at = endsWithStar ? end - 1 : end;
  if (scanner.at === start) throw scanner.error();
  const raw = text.slice(start, scanner.at);
  return isPlain ? raw : raw.replace(escapedOrSpaces, '$1$2');
}

function tagOf(
  text: Bytes,
  isOpenAtStart: boolean,
  isOpenAtEnd: boolean,
  field: TagField,
): Bytes | Pattern {
  if (isOpenAtStart || isOpenAtEnd) {
    return affixPattern(limited(foldTag(limited(text), field)), isOpenAtStart, isOpenAtEnd);
  }
  if (text === '' && !field.indexesEmpty) throw emptyNotIndexed();
  return limited(normalTag(text, field));
}

function limited(tag: Bytes): Bytes {
  if (tag.length > tagBytesMax) throw new SearchError('A tag in a query is limited to 4 KiB');
  return tag;
}
