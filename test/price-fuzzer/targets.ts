// Turns the texts of the grammars into commands.

import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import { argsOfChange } from '../../sqlite-sm/internal.js';
import { commandsFor } from '../price-audit/audit.js';
import { extents, fill, formsOf } from '../price-audit/forms.js';
import { samplesOfTypes } from '../sqlite-sm/types/samples.js';
import { unrolled } from './measurement.js';
import { wordChangeOf } from './word-changes.js';

/** Each character is a byte. */
export type Words = readonly string[];

export interface Input {
  /** Whether the last command is compared with its price, or runs in steps that must be short. */
  readonly meter: 'price' | 'pause';
  /** The title of the shape that the keys `k` and `other` begin with. */
  readonly shape?: string;
  readonly commands: readonly Words[];
  /** The part of a record's budget that each command gets. Default: all. */
  readonly budgetShare?: number;
  /** The best input of each class is kept. Default: the choice that `classRule` has made. */
  readonly class?: string;
}

export interface Target {
  /** Also its start rule. */
  readonly name: string;
  readonly classRule?: string;
  /** Its share of the processor time. */
  readonly weight: number;
  inputOf(text: string): Input;
}

const priced = (text: string): Input => ({ meter: 'price', commands: commandsOf(text) });
const paused = (text: string): Input => ({ meter: 'pause', commands: commandsOf(text) });

export const targets: readonly Target[] = [
  { name: 'commands', weight: 4, inputOf: tableInput },
  { name: 'stored', classRule: 'stored-case', weight: 1, inputOf: priced },
  { name: 'scripts', classRule: 'statement', weight: 3, inputOf: scriptInput },
  { name: 'paths', classRule: 'json-call', weight: 2, inputOf: priced },
  { name: 'patterns', classRule: 'pattern', weight: 1, inputOf: priced },
  { name: 'vectors', classRule: 'vector-case', weight: 1, inputOf: priced },
  { name: 'word-lists', classRule: 'word-change', weight: 1, inputOf: wordListInput },
  { name: 'queries', classRule: 'query', weight: 2, inputOf: paused },
  { name: 'expressions', classRule: 'stage', weight: 2, inputOf: paused },
  { name: 'indexing', classRule: 'indexing-case', weight: 1, inputOf: paused },
  { name: 'loading', classRule: 'loading-call', weight: 1, inputOf: paused },
  { name: 'presenting', classRule: 'presentation', weight: 1, inputOf: paused },
  { name: 'spelling', classRule: 'spelling-case', weight: 1, inputOf: paused },
  { name: 'shapes', classRule: 'shape', weight: 1, inputOf: paused },
  { name: 'synonyms', classRule: 'synonym-call', weight: 1, inputOf: paused },
];

export function readGrammars(): string {
  const folder = new URL('../../../test/price-fuzzer/grammars/', import.meta.url);
  const names = fs.readdirSync(folder);
  return names.map((name) => fs.readFileSync(new URL(name, folder), 'utf8')).join('\n');
}

function bytesOf(text: string): string {
  return /[^ -~]/.test(text) ? Buffer.from(text.replaceAll('␣', ' ')).toString('latin1') : text;
}

function commandsOf(text: string): string[][] {
  const counted = text.replace(
    /⟦ ([^⟧]*) ⟧/g,
    (_, words: string) => `${words.split(' ').length} ${words}`,
  );
  return counted.split(' ; ').map((line) => line.split(' ').map(bytesOf));
}

function wordListInput(text: string): Input {
  const create = argsOfChange({ kind: 'create', id: 'i', name: 'i', definition: '{}' });
  const changes = commandsOf(text).flatMap(unrolled).map(wordChangeOf);
  const commands = [create, ...changes].map((args) => args!.map((arg) => arg.toString('latin1')));
  return { meter: 'price', commands };
}

function scriptInput(text: string): Input {
  return { meter: 'price', commands: [['EVAL', bytesOf(text), '0']] };
}

// ------------------------------------------------------------------------------ the command table

/** Stands for the DUMP of the key `k`. */
export const payloadWord = '%payload';

const types = samplesOfTypes.map(({ type, shapes }) => ({
  shapes: shapes(2000),
  commands: commandsFor(type),
}));
export const shapes = types.flatMap((each) => each.shapes);
const rows = [...new Set(types.flatMap((each) => each.commands))];

function choose<Item>(items: readonly Item[], number: string | undefined): Item {
  return items[Number(number) % items.length]!;
}

/** The calls are valid ones of the price audit, in which some arguments are replaced. */
function tableInput(text: string): Input {
  const [head, preparation, measured] = commandsOf(text) as [string[], string[], string[]];
  const row = choose(rows, head[0]);
  const fitting = types.filter(({ commands }) => commands.includes(row));
  const shape = choose(
    fitting.flatMap((each) => each.shapes),
    head[1],
  );
  const loopOf = (called: typeof row, [calls, form, extent, ...replacements]: string[]): Words => {
    const args: (string | string[])[] = fill(choose(formsOf(called.arguments ?? []), form), {
      command: called.name,
      shape,
      extent: choose(extents, extent),
      payload: Buffer.from(payloadWord),
    }).map(String);
    const [first, word, second, otherWord] = replacements;
    const isPair = replacements.length === 4;
    if (first) args[Number(first) % args.length] = isPair ? word! : replacements.slice(1);
    if (isPair) args[Number(second) % args.length] = otherWord!;
    return ['LOOP', calls!, ...called.name.split('|'), ...args.flat()];
  };
  const commands = [loopOf(row, [head[2]!, ...measured])];
  if (preparation.length > 1) {
    const type = fitting.find((each) => each.shapes.includes(shape))!;
    const writes = type.commands.filter(({ flags }) => flags.includes('denyoom'));
    commands.unshift(loopOf(choose(writes, preparation[0]), preparation.slice(1)));
  }
  return { meter: 'price', shape: shape.title, commands, class: row.name };
}
