// The arguments of HIGHLIGHT and SUMMARIZE.

import { type Arguments, badArguments } from '../base/arguments.js';
import type { Bytes } from '../base/bytes.js';

export interface Highlight {
  /** Empty: all text fields that are returned. */
  fields: readonly Bytes[];
  open: Bytes;
  close: Bytes;
}

export interface Summary {
  fields: readonly Bytes[];
  fragmentCount: number;
  /** Of each fragment. */
  wordCount: number;
  separator: Bytes;
}

const markBytesMax = 1024;
const fragmentCountMax = 1000;
const wordCountMax = 10_000;

export function readHighlight(args: Arguments): Highlight {
  const highlight: Highlight = { fields: [], open: '<b>', close: '</b>' };
  for (;;) {
    if (args.accept('FIELDS')) highlight.fields = args.list('FIELDS');
    else if (args.accept('TAGS')) {
      highlight.open = readMark(args, 'TAGS');
      highlight.close = readMark(args, 'TAGS');
    } else return highlight;
  }
}

export function readSummary(args: Arguments): Summary {
  const summary: Summary = { fields: [], fragmentCount: 3, wordCount: 20, separator: '... ' };
  for (;;) {
    if (args.accept('FIELDS')) summary.fields = args.list('FIELDS');
    else if (args.accept('FRAGS'))
      summary.fragmentCount = args.integer('FRAGS', 1, fragmentCountMax);
    else if (args.accept('LEN')) summary.wordCount = args.integer('LEN', 1, wordCountMax);
    else if (args.accept('SEPARATOR')) summary.separator = readMark(args, 'SEPARATOR');
    else return summary;
  }
}

function readMark(args: Arguments, option: string): Bytes {
  const mark = args.take(option);
  if (mark.length <= markBytesMax) return mark;
  throw badArguments(option, `It can have at most ${markBytesMax} bytes`);
}
