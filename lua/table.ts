// A table of Lua.
//
// The order of `pairs` and the length of a table with holes are nowhere defined, but scripts show
// them: in the text that cjson makes, in what a script returns. So they are those of Lua's own
// implementation. There, a table has two parts:
//
//   array   the values of 1 to its length
//   nodes   everything else, a hash table whose size is a power of two. A key is at the place that
//           its hash says. If that is taken, one of the two keys goes to the last free place, and
//           is linked to the others of its hash.
//
// When no place is free, both parts get new sizes: the array the largest of which more than half is
// used. Strings and objects are found without that hash, by a map or one after another.
//
// A script can choose keys that collide: any keys in Lua's hash, and numbers in V8's, which has no
// seed for them. So numbers are found by their links, and a table in which a chain of links gets
// long indexes its nodes in a way that does not depend on either hash.
//
// A small table with only string keys shares its keys and links with others (table-shapes.ts).

import { OperationError } from './errors.js';
import { Heap } from './heap.js';
import { type Addition, type Nodes, Shape, Shapes, shapedNodesMax } from './table-shapes.js';
import { hashedLengthMax } from './text.js';
import { LuaObject, type Value } from './values.js';

/** With more nodes, keys are found by a map. */
const scannedNodesMax = 8;
const walkedLinksMax = 32;
const arrayBitsMax = 26;
/** Shorter keys are found at no cost. */
const paidLengthMin = 64;
const nodeBytes = 40;
const tableBytes = 120;

/**
 * Short arrays are copied from these, because `fill` is a slow call into V8's runtime. They are
 * made as the long ones are, since V8 would otherwise convert one kind of array into the other.
 */
const blanks: Value[] = new Array(16).fill(undefined);
const endLinks: number[] = new Array(blanks.length).fill(-1);
/** All tables without such a part share these, and nothing is ever put into them. */
const noValues = blanks.slice(0, 0);
const noLinks = endLinks.slice(0, 0);

const doubles = new Float64Array(1);
const halves = new Uint32Array(doubles.buffer);

interface NodeMap extends Map<Value, number> {
  /**
   * The reverse of the links, once a chain has got long. From then on the map has numbers too. As a
   * field of the table, it would make every small table larger.
   */
  previous?: Int32Array;
}

export class LuaTable extends LuaObject {
  /** @internal */
  static readonly shapes = new Shapes(freeNodes, (shape, key, isNil) =>
    LuaTable.#record(shape, key, isNil),
  );

  readonly typeName = 'table';
  metatable: LuaTable | undefined;
  /** Lua code may not change it. */
  isReadonly = false;
  readonly #heap: Heap;
  #array: Value[] = noValues;
  /** Undefined where no key has ever been. A key stays when its value becomes nil. */
  #keys: Value[] = noValues;
  #values: Value[] = noValues;
  /** The next node of the same hash; -1 at the end. */
  #next: number[] = noLinks;
  /** No node from here on is free. */
  #lastFree = 0;
  /** By `#mapKey`. */
  #nodeOf: NodeMap | undefined;
  /** If set, it owns the keys, the links and the map, and knows which values are nil. */
  #shape: Shape | undefined;

  constructor(heap: Heap, arraySize = 0, nodeCount = 0) {
    super();
    this.#heap = heap;
    heap.allocate(tableBytes);
    heap.spend(4);
    if (arraySize > 0) this.#growArray(arraySize);
    if (nodeCount > shapedNodesMax) {
      this.#setNodeCount(nodeCount);
      return;
    }
    const size = nodeCount === 0 ? 0 : this.#payForNodes(nodeCount);
    this.#takeShape(shapes.empty(size));
    this.#values = blankValues(size);
  }

  /** A table with these values from 1 on, as if they had been set one after another. */
  static of(heap: Heap, values: readonly Value[]): LuaTable {
    const table = new LuaTable(heap);
    if (values.includes(undefined)) {
      for (const [at, value] of values.entries()) table.set(at + 1, value);
    } else if (values.length > 0) {
      table.#growArray(sizeFor(values.length));
      for (let i = 0; i < values.length; i++) table.#array[i] = values[i];
    }
    return table;
  }

  get(key: Value): Value {
    if (typeof key === 'number' && this.#isInArray(key)) return this.#array[key - 1];
    const node = this.#find(key);
    return node < 0 ? undefined : this.#values[node];
  }

  set(key: Value, value: Value): void {
    if (typeof key === 'number' && this.#isInArray(key)) {
      this.#array[key - 1] = value;
      return;
    }
    const node = this.#find(key);
    if (node >= 0) {
      // Whether the next new key may take this node is a part of the shape.
      if ((value === undefined) !== (this.#values[node] === undefined)) this.#leaveShape();
      this.#values[node] = value;
      return;
    }
    if (typeof key === 'string' && this.#addByShape(key, value)) return;
    if (key === undefined) throw new OperationError('table index is nil');
    if (Number.isNaN(key)) throw new OperationError('table index is NaN');
    this.#insert(key, value);
  }

  /** The values of a constructor: from `first` on. */
  setList(first: number, values: readonly Value[]): void {
    const last = first + values.length - 1;
    if (last > this.#array.length) this.#resize(last, this.#keys.length);
    for (let i = values.length - 1; i >= 0; i--) this.set(first + i, values[i]);
  }

  /** A number such that there is a value at it, or it is 0, and none behind it. */
  get length(): number {
    const size = this.#array.length;
    if (size > 0 && this.#array[size - 1] === undefined) {
      return searchEnd(0, size, (at) => this.#array[at - 1] !== undefined);
    }
    if (this.#keys.length === 0) return size;
    let present = size;
    let absent = size + 1;
    while (this.get(absent) !== undefined) {
      present = absent;
      absent *= 2;
      if (absent > 2 ** 31 - 1) return this.#searchAll();
    }
    return searchEnd(present, absent, (at) => this.get(at) !== undefined);
  }

  #searchAll(): number {
    let at = 1;
    while (this.get(at) !== undefined) {
      this.#heap.spend(1);
      at++;
    }
    return at - 1;
  }

  // ---------------------------------------------------------------------------- traversal

  // A position is one of the array or, behind these, one of the nodes.

  /** The next position that has a value; -1 behind the last. Begins with -1. */
  after(position: number): number {
    const arraySize = this.#array.length;
    const end = arraySize + this.#keys.length;
    for (let at = position + 1; at < end; at++) {
      const value = at < arraySize ? this.#array[at] : this.#values[at - arraySize];
      if (value === undefined) continue;
      this.#heap.spend((at - position) >> 2);
      return at;
    }
    this.#heap.spend((end - position) >> 2);
    return -1;
  }

  keyAt(position: number): Value {
    const node = position - this.#array.length;
    return node < 0 ? position + 1 : this.#keys[node];
  }

  valueAt(position: number): Value {
    const node = position - this.#array.length;
    return node < 0 ? this.#array[position] : this.#values[node];
  }

  /** The position of a key that `keyAt` returned, whatever its value is now. */
  positionOf(key: Value): number {
    if (key === undefined) return -1;
    if (typeof key === 'number' && this.#isInArray(key)) return key - 1;
    const node = this.#find(key);
    if (node < 0) throw new OperationError("invalid key to 'next'");
    return this.#array.length + node;
  }

  /** Memory of the table itself, as it was counted. */
  get byteLength(): number {
    return tableBytes + this.#array.length * this.#heap.slotBytes + this.#keys.length * nodeBytes;
  }

  // ---------------------------------------------------------------------------- nodes

  #isInArray(key: number): boolean {
    return key >= 1 && key <= this.#array.length && Number.isInteger(key);
  }

  #find(key: Value): number {
    if (typeof key === 'string' && key.length >= paidLengthMin) {
      const { length } = key;
      if (length > hashedLengthMax) return this.#findLong(key);
      this.#heap.spend(length >> 4);
    }
    const nodeOf = this.#nodeOf;
    if (nodeOf !== undefined)
      return typeof key === 'number' ? this.#findNumber(key) : (nodeOf.get(key) ?? -1);
    if (key === undefined) return -1;
    const keys = this.#keys;
    for (let node = 0; node < keys.length; node++) if (keys[node] === key) return node;
    return -1;
  }

  get #previous(): Int32Array | undefined {
    return this.#nodeOf?.previous;
  }

  #findNumber(key: number): number {
    if (this.#previous === undefined) {
      let node = this.#mainNode(key);
      for (let links = 0; links < walkedLinksMax; links++) {
        if (node < 0 || this.#keys[node] === key) return node;
        node = this.#next[node]!;
      }
      this.#indexChains();
    }
    return this.#nodeOf!.get(this.#mapKey(key)) ?? -1;
  }

  /** The node that links to `node`, in the chain from `first` on. */
  #findPrevious(node: number, first: number): number {
    if (this.#previous === undefined) {
      for (let links = 0, at = first; links < walkedLinksMax; links++, at = this.#next[at]!) {
        if (this.#next[at] === node) return at;
      }
      this.#indexChains();
    }
    return this.#previous![node]!;
  }

  #indexChains(): void {
    this.#nodeOf!.previous = new Int32Array(this.#keys.length);
    for (const [node, key] of this.#keys.entries()) {
      this.#link(node, this.#next[node]!);
      if (typeof key === 'number') this.#map(key, node);
    }
  }

  #link(node: number, next: number): void {
    this.#next[node] = next;
    if (this.#previous !== undefined && next >= 0) this.#previous[next] = node;
  }

  /** Undefined for a key that is not in the map. */
  #mapKey(key: Value): Value {
    if (typeof key !== 'number') return isLong(key) ? undefined : key;
    if (this.#previous === undefined) return undefined;
    // Adding 0 makes -0 the same key as 0. No string of Lua has the first character.
    doubles[0] = key + 0;
    const [low, high] = [halves[0]!, halves[1]!];
    return String.fromCharCode(0x100, low, low >>> 16, high, high >>> 16);
  }

  #map(key: Value, node: number): void {
    const mapKey = this.#mapKey(key);
    if (mapKey !== undefined) this.#nodeOf?.set(mapKey, node);
  }

  #findLong(key: string): number {
    const keys = this.#keys;
    this.#heap.spend(keys.length >> 2);
    for (let node = 0; node < keys.length; node++) {
      const other = keys[node];
      if (typeof other !== 'string' || other.length !== key.length) continue;
      this.#heap.spend(key.length >> 6);
      if (other === key) return node;
    }
    return -1;
  }

  #insert(key: Value, value: Value): void {
    this.#leaveShape();
    let node = this.#keys.length === 0 ? -1 : this.#mainNode(key);
    if (node < 0 || this.#values[node] !== undefined) {
      const free = this.#takeFree();
      if (free < 0) {
        this.#rehash(key);
        this.set(key, value);
        return;
      }
      const main = this.#mainNode(this.#keys[node]);
      if (main === node) {
        this.#link(free, this.#next[node]!);
        this.#link(node, free);
        node = free;
      } else this.#moveNode(node, free, main);
    }
    const former = this.#mapKey(this.#keys[node]);
    this.#keys[node] = key;
    this.#values[node] = value;
    if (this.#nodeOf === undefined) return;
    // The value of the former key had become nil.
    if (former !== undefined && this.#nodeOf.get(former) === node) this.#nodeOf.delete(former);
    this.#map(key, node);
  }

  /** Makes room at `node` for a key that belongs there. The present key belongs to `main`. */
  #moveNode(node: number, free: number, main: number): void {
    this.#link(this.#findPrevious(node, main), free);
    this.#link(free, this.#next[node]!);
    this.#next[node] = -1;
    const key = this.#keys[node];
    this.#keys[free] = key;
    this.#values[free] = this.#values[node];
    this.#keys[node] = undefined;
    this.#values[node] = undefined;
    this.#map(key, free);
  }

  /** -1 when none is left. */
  #takeFree(): number {
    while (this.#lastFree > 0) {
      this.#lastFree--;
      if (this.#keys[this.#lastFree] === undefined) return this.#lastFree;
    }
    return -1;
  }

  /** The node at which a key is, unless another key was there first. */
  #mainNode(key: Value): number {
    const size = this.#keys.length;
    if (typeof key === 'string') return this.#hashString(key) & (size - 1);
    if (typeof key === 'boolean') return Number(key) & (size - 1);
    const odd = (size - 1) | 1;
    if (typeof key !== 'number') return this.#heap.numberOf(key as LuaObject) % odd;
    if (key === 0) return 0;
    doubles[0] = key;
    return ((halves[0]! + halves[1]!) >>> 0) % odd;
  }

  #hashString(text: string): number {
    this.#heap.spend(text.length >> 3);
    let hash = text.length;
    for (let i = text.length - 1; i >= 0; i--) {
      hash ^= (hash << 5) + (hash >>> 2) + text.charCodeAt(i);
    }
    return hash;
  }

  // ---------------------------------------------------------------------------- shapes

  /** Adds a key that the table lacks. Returns false if that is left to `#insert`. */
  #addByShape(key: string, value: Value): boolean {
    const shape = this.#shape;
    // The array would take part in a rehash, and a long key has a price for each search.
    if (shape === undefined || this.#array.length > 0 || key.length >= paidLengthMin) return false;
    if (shape.nodeOf?.size === shapedNodesMax) return false;
    const addition = shapes.addition(shape, key, value === undefined);
    if (addition === undefined) return false;
    if (!this.#heap.takeAtOnce(addition.steps, addition.bytes)) return false;
    const { sources } = addition;
    if (sources !== undefined) {
      const before = this.#values;
      this.#values = blankValues(sources.length);
      for (let node = 0; node < sources.length; node++) {
        if (sources[node]! >= 0) this.#values[node] = before[sources[node]!];
      }
    }
    this.#values[addition.node] = value;
    this.#takeShape(addition.shape);
    return true;
  }

  /** Inserts the key into a table whose values are the numbers of their nodes. */
  static #record(shape: Shape, key: string, isNil: boolean): Addition {
    const heap = new Heap({ steps: 2 ** 20, bytes: 2 ** 20 });
    const table = new LuaTable(heap);
    table.#takeShape(shape);
    table.#values = shape.keys.map((_, node) => (shape.hasValue[node] ? node : undefined));
    const [stepsBefore, bytesBefore] = [heap.stepsUsed, heap.allocatedBytes];
    table.#insert(key, isNil ? undefined : key);
    const sources = table.#values.map((source) => (typeof source === 'number' ? source : -1));
    const isSameSize = sources.length === shape.keys.length;
    const isInPlace = isSameSize && sources.every((source, node) => source < 0 || source === node);
    const nodes = {
      keys: table.#keys,
      links: table.#next,
      lastFree: table.#lastFree,
      nodeOf: table.#nodeOf,
    };
    const hasValue = table.#values.map((value) => value !== undefined);
    return {
      key,
      isNil,
      shape: new Shape(nodes, hasValue),
      steps: heap.stepsUsed - stepsBefore,
      bytes: heap.allocatedBytes - bytesBefore,
      node: table.#keys.indexOf(key),
      sources: isInPlace ? undefined : sources,
    };
  }

  #takeShape(shape: Shape): void {
    this.#takeNodes(shape);
    this.#shape = shape;
  }

  #takeNodes({ keys, links, lastFree, nodeOf }: Nodes): void {
    this.#keys = keys;
    this.#next = links;
    this.#lastFree = lastFree;
    this.#nodeOf = nodeOf;
  }

  /** The table gets its own copy of the nodes. */
  #leaveShape(): void {
    if (this.#shape === undefined) return;
    this.#shape = undefined;
    if (this.#keys.length === 0) return;
    this.#keys = this.#keys.slice();
    this.#next = this.#next.slice();
    this.#nodeOf &&= new Map(this.#nodeOf);
  }

  // ---------------------------------------------------------------------------- sizes

  /** Chooses the sizes of both parts anew, with room for one more key. */
  #rehash(extraKey: Value): void {
    /** How many of the keys above 2^(i-1) and up to 2^i there are. */
    const counts: number[] = [];
    let integerCount = 0;
    let count = 1;
    const countInteger = (key: Value): void => {
      if (!isIndex(key)) return;
      const bits = bitsOf(key);
      while (counts.length <= bits) counts.push(0);
      counts[bits]! += 1;
      integerCount++;
    };
    for (let position = this.after(-1); position >= 0; position = this.after(position)) {
      countInteger(this.keyAt(position));
      count++;
    }
    this.#heap.spend(count >> 2);
    countInteger(extraKey);
    const { size, used } = chooseArraySize(counts, integerCount);
    this.#resize(size, count - used);
  }

  #resize(arraySize: number, nodeCount: number): void {
    const keys = this.#keys;
    const values = this.#values;
    const formerSize = this.#array.length;
    if (arraySize > formerSize) this.#growArray(arraySize);
    this.#setNodeCount(nodeCount);
    if (arraySize < formerSize) {
      const rest = this.#array.splice(arraySize);
      for (const [at, value] of rest.entries()) {
        if (value !== undefined) this.set(arraySize + at + 1, value);
      }
    }
    for (let node = keys.length - 1; node >= 0; node--) {
      const key = keys[node];
      if (values[node] === undefined) continue;
      // It is known to be absent. The search for a long key stays, because it has a price.
      if (typeof key === 'string' && key.length < paidLengthMin) this.#insert(key, values[node]);
      else this.set(key, values[node]);
    }
  }

  #growArray(size: number): void {
    const before = this.#array;
    this.#heap.allocate((size - before.length) * this.#heap.slotBytes);
    // A copy has no more room than it needs. An array that grows has much more, if it is small.
    const array = before.length < blanks.length ? blanks.slice(0, size) : before;
    if (array !== before) for (let at = 0; at < before.length; at++) array[at] = before[at];
    while (array.length < size) array.push(undefined);
    this.#array = array;
  }

  /** All nodes are free afterwards. */
  #setNodeCount(count: number): void {
    const size = this.#payForNodes(count);
    this.#shape = undefined;
    this.#takeNodes(freeNodes(size));
    this.#values = blankValues(size);
  }

  /** Returns the number of nodes that a table with so many keys gets. */
  #payForNodes(count: number): number {
    const size = count === 0 ? 0 : sizeFor(count);
    this.#heap.allocate(size * nodeBytes);
    this.#heap.spendForNodes(size);
    return size;
  }
}

const { shapes } = LuaTable;

function freeNodes(size: number): Nodes {
  const nodeOf = size > scannedNodesMax ? new Map() : undefined;
  return { keys: blankValues(size), links: endsOfChains(size), lastFree: size, nodeOf };
}

function blankValues(size: number): Value[] {
  if (size === 0) return noValues;
  return size <= blanks.length ? blanks.slice(0, size) : new Array(size).fill(undefined);
}

function endsOfChains(size: number): number[] {
  if (size === 0) return noLinks;
  return size <= endLinks.length ? endLinks.slice(0, size) : new Array(size).fill(-1);
}

/** These are in no map. */
function isLong(key: Value): boolean {
  return typeof key === 'string' && key.length > hashedLengthMax;
}

/** The number of bits such that `count` numbers from 0 on have them. */
function bitsOf(count: number): number {
  return 32 - Math.clz32(count - 1);
}

/** The smallest power of two that is at least `count`. Memory limits it to far less than 2^31. */
function sizeFor(count: number): number {
  return 1 << bitsOf(count);
}

/** Whether the array of some table could have this key. */
function isIndex(key: Value): key is number {
  return typeof key === 'number' && Number.isInteger(key) && key >= 1 && key <= 1 << arrayBitsMax;
}

/** The largest power of two such that more than half of the keys up to it are there. */
function chooseArraySize(
  counts: readonly number[],
  integerCount: number,
): { readonly size: number; readonly used: number } {
  let size = 0;
  let used = 0;
  let sum = 0;
  for (let bits = 0; 1 << bits < 2 * integerCount; bits++) {
    const count = counts[bits] ?? 0;
    if (count === 0) continue;
    sum += count;
    if (2 * sum > 1 << bits) {
      size = 1 << bits;
      used = sum;
    }
    if (sum === integerCount) break;
  }
  return { size, used };
}

/** Between a number that is present and a higher one that is absent. */
function searchEnd(present: number, absent: number, isPresent: (at: number) => boolean): number {
  while (absent - present > 1) {
    const middle = Math.floor((present + absent) / 2);
    if (isPresent(middle)) present = middle;
    else absent = middle;
  }
  return present;
}
