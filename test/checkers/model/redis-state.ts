// The keys of Redis as the model of linearizability sees them, and what a command does to them.

import assert from 'node:assert/strict';

/**
 * Text; a number is that many bytes that no reply shows. In which order appends came that no client
 * will see makes no difference then, and there are many such orders when some of them were not
 * answered.
 */
export type Text = string | number;

/** Fields with their values, members, or members with their scores: never none. */
export type Elements = ReadonlyMap<string, string>;

/** In their order: never none. */
export type List = readonly string[];

export type Value = Text | Elements | List;

/** A key that is not there is not in it. Never changed. */
export type RedisState = ReadonlyMap<string, Value>;

/** `undefined` is a value that no reply of the history shows. */
export type ExpectedReply =
  string | number | bigint | null | undefined | InAnyOrder | readonly ExpectedReply[];

/** A list whose parts, each of so many texts, may come in any order. */
export class InAnyOrder {
  readonly #partLength: number;
  readonly #text: string;

  constructor(parts: readonly (readonly string[])[]) {
    this.#partLength = parts[0]?.length ?? 1;
    this.#text = inOrder(parts);
  }

  isReply(reply: unknown): boolean {
    if (!Array.isArray(reply)) return false;
    const parts: unknown[][] = [];
    for (let at = 0; at < reply.length; at += this.#partLength) {
      parts.push(reply.slice(at, at + this.#partLength));
    }
    return inOrder(parts) === this.#text;
  }
}

function inOrder(parts: readonly (readonly unknown[])[]): string {
  return parts
    .map((part) => JSON.stringify(part))
    .sort()
    .join();
}

export interface Outcome {
  readonly reply: ExpectedReply;
  /** Undefined: unchanged. */
  readonly state?: RedisState;
}

/** What the replies of a history show of the values of its keys. */
export interface Shown {
  /** Whether a value is the beginning of one that a reply shows. */
  needs(key: string, value: string): boolean;
}

export interface ModelCommand {
  readonly execute: (state: RedisState, args: readonly string[], shown: Shown) => Outcome;
  /** The keys are every so many arguments, or the first alone. */
  readonly keys:
    | 'first'
    | 'all'
    | 'everySecond'
    | ((command: readonly string[]) => readonly string[]);
  /** Values come from other keys, or are changed in the middle. */
  readonly needsWhole?: true;
}

export type ModelCommands = Readonly<Record<string, ModelCommand>>;

const noElements: Elements = new Map();
const emptyList: List = [];

export function isList(value: Value): value is List {
  return Array.isArray(value);
}

/** A key that is not there has none. */
export function elementsOf(state: RedisState, key: string): Elements {
  const value = state.get(key) ?? noElements;
  assert(typeof value === 'object' && !isList(value), `${key} has no elements with names`);
  return value;
}

/** Returns an empty list when there is no such key. */
export function listOf(state: RedisState, key: string): List {
  const value = state.get(key) ?? emptyList;
  assert(isList(value), `${key} is no list`);
  return value;
}

/** A list goes with its last element. */
export function withList(state: RedisState, key: string, list: List): RedisState {
  return list.length === 0 ? without(state, [key]) : withValue(state, key, list);
}

/** A collection goes with its last element. */
export function withElements(state: RedisState, key: string, elements: Elements): RedisState {
  return elements.size === 0 ? without(state, [key]) : withValue(state, key, elements);
}

export function withValue(state: RedisState, key: string, value: Value): RedisState {
  return new Map(state).set(key, value);
}

export function without(state: RedisState, keys: readonly string[]): RedisState {
  const next = new Map(state);
  for (const key of keys) next.delete(key);
  return next;
}
