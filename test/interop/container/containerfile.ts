// Reads the Containerfile, as much of the format as it uses. Anything else is refused, so that the
// file cannot say what the test does not do.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join, resolve } from 'node:path';

export const checkout = resolve(import.meta.dirname, '../../../..');

export interface Instruction {
  readonly name: string;
  readonly text: string;
}

export interface Stage {
  /** What follows FROM. */
  readonly from: string;
  readonly instructions: readonly Instruction[];
}

/** How containers of the image are run. */
export interface ImageConfig {
  readonly uid: number;
  readonly gid: number;
  readonly variables: Readonly<Record<string, string>>;
  readonly volume: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly healthCheck: readonly string[];
  readonly stopSignal: NodeJS.Signals;
}

export const configNames = 'USER ENV VOLUME EXPOSE STOPSIGNAL HEALTHCHECK ENTRYPOINT CMD'.split(
  ' ',
);

export function readStages(): Stage[] {
  const stages: { from: string; instructions: Instruction[] }[] = [];
  for (const line of linesOf('Containerfile')) {
    const [, name, text] = /^(\w+) (.*)$/.exec(line) as unknown as [string, string, string];
    if (name === 'FROM') stages.push({ from: text, instructions: [] });
    else if (stages.length > 0) stages.at(-1)!.instructions.push({ name, text });
    else assert.equal(name, 'ARG');
  }
  return stages;
}

export function readConfig(): ImageConfig {
  const { instructions } = readStages().at(-1)!;
  const textOf = (name: string): string => {
    const found = instructions.filter((each) => each.name === name);
    assert.equal(found.length, 1, `One ${name} is expected`);
    return found[0]!.text;
  };
  const [uid, gid] = textOf('USER').split(':').map(Number) as [number, number];
  const assignments = [...textOf('ENV').matchAll(/(\w+)=(?:"([^"]*)"|(\S+))/g)];
  return {
    uid,
    gid,
    variables: Object.fromEntries(assignments.map(([, name, a, b]) => [name, a ?? b])),
    volume: textOf('VOLUME'),
    // With a shell in between, which any other form than JSON has, signals would not arrive.
    entrypoint: JSON.parse(textOf('ENTRYPOINT')),
    command: JSON.parse(textOf('CMD')),
    healthCheck: JSON.parse(textOf('HEALTHCHECK').replace(/^.* CMD /, '')),
    stopSignal: textOf('STOPSIGNAL') as NodeJS.Signals,
  };
}

/** The files and folders of the checkout that a build gets. */
export function readContext(): string[] {
  const [first, ...exceptions] = linesOf('.dockerignore');
  assert.equal(first, '*');
  for (const line of exceptions) assert.match(line, /^![\w.-]+$/);
  return exceptions.map((line) => line.slice(1));
}

function linesOf(name: string): string[] {
  return fs
    .readFileSync(join(checkout, name), 'utf8')
    .replaceAll('\\\n', '')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
}
