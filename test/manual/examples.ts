// The examples in the README and the manual.

import fs from 'node:fs';
import { join, resolve } from 'node:path';

export const root = resolve(import.meta.dirname, '../../..');

export interface Block {
  /** As written after the opening fence. */
  readonly language: string;
  readonly text: string;
}

export const manualPages = [
  'README.md',
  ...fs
    .readdirSync(join(root, 'docs'))
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];

/** Without the indentation that a block has in a list. */
export function blocksOf(page: string): Block[] {
  const text = fs.readFileSync(join(root, page), 'utf8');
  return [...text.matchAll(/^( *)```(\w*)\n(.*?)^\1```/gms)].map(([, indent, language, body]) => ({
    language: language!,
    text: body!.replace(new RegExp(`^${indent}`, 'gm'), ''),
  }));
}

/** The commands of a block that follow `prompt`, each with the output below it. */
export function exchangesOf({ text }: Block, prompt: '$ ' | '> '): [string, string][] {
  return `\n${text.trimEnd()}`
    .split(`\n${prompt}`)
    .slice(1)
    .map((exchange) => {
      const [command, ...output] = exchange.split('\n');
      return [command!, output.join('\n')];
    });
}

/** The commands of a block for a shell, each on one line. */
export function linesOf({ text }: Block): string[] {
  return text.replaceAll('\\\n', '').trimEnd().split('\n');
}
