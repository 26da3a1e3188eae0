// Reads the exports of a build, and every type that a program can reach from them, as plain data.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join, resolve } from 'node:path';
import {
  API,
  type Checker,
  type Symbol as CompilerSymbol,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
} from 'typescript/sync';

const root = resolve(import.meta.dirname, '../../../..');
const entryPoints = {
  holt: 'src/testing/index.d.ts',
  'holt/raft': 'raft/index.d.ts',
  'holt/resp': 'resp/index.d.ts',
  'holt/sqlite-sm': 'sqlite-sm/index.d.ts',
};

export interface Member {
  readonly name: string;
  readonly isOptional: boolean;
  readonly shape: Shape;
}

export interface Call {
  readonly parameters: readonly Member[];
  readonly result: Shape;
}

export interface Shape {
  /** `leaf` is a primitive, or a type of JavaScript or Node.js. A `class` has private members. */
  kind: 'leaf' | 'union' | 'object' | 'class';
  /** Empty for an anonymous type. */
  name: string;
  /** The type of a literal, such as `number`. */
  widened?: string;
  /** The alternatives of a union, or the type arguments of a leaf. */
  parts: Shape[];
  /** The largest named union within this one. The compiler dissolves it in `Reply | undefined`. */
  subset?: Shape | undefined;
  members: Member[];
  calls: Call[];
  constructs: Call[];
}

/** By names such as `holt/resp value packReply` and `holt/resp type Reply`. */
export type Exports = Map<string, Shape>;

/** `dist` has the declarations of a build. */
export function readExports(dist: string): Exports {
  const entries = Object.entries(entryPoints).filter(([, path]) => fs.existsSync(join(dist, path)));
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-exports-'));
  const project = join(directory, 'tsconfig.json');
  const compilerOptions = {
    module: 'nodenext',
    lib: ['es2023'],
    strict: true,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  };
  const files = entries.map(([, path]) => join(dist, path));
  fs.writeFileSync(project, JSON.stringify({ compilerOptions, files }));
  const api = new API({ cwd: directory });
  try {
    const { checker, program } = api.createSnapshot({ openProjects: [project] }).getProjects()[0]!;
    const reader = new ShapeReader(checker);
    const exports: Exports = new Map();
    for (const [library, path] of entries) {
      const module = checker.getSymbolAtLocation(program.getSourceFile(join(dist, path))!)!;
      const symbols = checker.getExportsOfModule(module).map((exported) => {
        const isAlias = exported.flags & SymbolFlags.Alias;
        const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
        reader.exported.add(symbol);
        return { name: exported.name, symbol };
      });
      for (const { name, symbol } of symbols) {
        const add = (kind: string, type: Type | undefined) =>
          exports.set(`${library} ${kind} ${name}`, reader.read(type!));
        if (symbol.flags & SymbolFlags.Type) add('type', checker.getDeclaredTypeOfSymbol(symbol));
        if (symbol.flags & SymbolFlags.Value) add('value', checker.getTypeOfSymbol(symbol));
      }
    }
    reader.findSubsets();
    return exports;
  } finally {
    api.close();
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

const isForeign = (symbol: CompilerSymbol | undefined): boolean =>
  symbol?.declarations[0]?.path.includes('/node_modules/') === true;

const nameOf = (symbol: CompilerSymbol | undefined): string =>
  symbol === undefined || symbol.name.startsWith('__') ? '' : symbol.name;

/** The layout of keys and indexes in memory, and the owner of live.db, may change. */
const isUnstableClass = (symbol: CompilerSymbol | undefined): boolean =>
  ((symbol?.flags ?? 0) & SymbolFlags.Class) !== 0 &&
  /\/sqlite-sm\/(memory|search)\/|\/live-(state|database)\./.test(symbol!.declarations[0]!.path);

class ShapeReader {
  readonly exported = new Set<CompilerSymbol>();
  readonly #checker: Checker;
  readonly #shapes = new Map<number, Shape>();

  constructor(checker: Checker) {
    this.#checker = checker;
  }

  read(type: Type): Shape {
    let shape = this.#shapes.get(type.id);
    if (shape === undefined) {
      shape = { kind: 'leaf', name: '', parts: [], members: [], calls: [], constructs: [] };
      // Types may refer to themselves.
      this.#shapes.set(type.id, shape);
      this.#fill(shape, type);
    }
    return shape;
  }

  findSubsets(): void {
    const unions = [...this.#shapes.values()].filter(({ kind }) => kind === 'union');
    const named = unions.filter(({ name }) => name).sort((a, b) => b.parts.length - a.parts.length);
    for (const union of unions) {
      const size = union.parts.length - (union.name === '' ? 0 : 1);
      union.subset = named.find(
        ({ parts }) => parts.length <= size && parts.every((part) => union.parts.includes(part)),
      );
    }
  }

  #fill(shape: Shape, type: Type): void {
    const checker = this.#checker;
    assert(!type.isErrorType(), 'A declaration names a type that does not exist');
    const symbol = type.getSymbol();
    const alias = type.getAliasSymbol();
    if (!isForeign(alias)) shape.name = nameOf(alias);
    if (type.isUnionType()) {
      shape.kind = 'union';
      shape.parts = type.getTypes()!.map((part) => this.read(part));
    } else if (type.isTypeParameter()) {
      shape.name = 'T';
    } else if (!type.isObjectType() && !type.isIntersectionType()) {
      shape.name = checker.typeToString(type).replace(/^typeof .*/, 'unique symbol');
      if (type.isLiteralType()) shape.widened = typeof type.value;
    } else if (checker.isTupleType(type) || (isForeign(symbol) && nameOf(symbol) !== '')) {
      shape.name = nameOf(symbol) || 'Tuple';
      // The argument of an array of bytes only says whether it may be shared between threads.
      if (!type.isTypeReference() || /^(Buffer|DataView|\w+\dArray)$/.test(shape.name)) return;
      shape.parts = checker.getTypeArguments(type).map((part) => this.read(part));
    } else if (isUnstableClass(symbol) && !this.exported.has(symbol!)) {
      shape.name = 'internal';
    } else {
      this.#fillObject(shape, type);
      const isNamed = (symbol?.flags ?? 0) & (SymbolFlags.Class | SymbolFlags.Interface);
      if (isNamed && shape.constructs.length === 0) shape.name = nameOf(symbol);
    }
  }

  #fillObject(shape: Shape, type: Type): void {
    const checker = this.#checker;
    shape.kind = 'object';
    for (const property of checker.getPropertiesOfType(type)) {
      if (property.name.includes('#')) shape.kind = 'class';
      else if (property.name !== 'prototype' && !isForeign(property)) {
        shape.members.push(this.#member(property, (property.flags & SymbolFlags.Optional) !== 0));
      }
    }
    for (const { valueType } of checker.getIndexInfosOfType(type)) {
      shape.members.push({ name: '[key]', isOptional: false, shape: this.read(valueType) });
    }
    const callsOf = (kind: SignatureKind) =>
      checker.getSignaturesOfType(type, kind).map((signature) => this.#call(signature));
    shape.calls = callsOf(SignatureKind.Call);
    shape.constructs = callsOf(SignatureKind.Construct);
  }

  #member(symbol: CompilerSymbol, isOptional: boolean): Member {
    const name = symbol.name.replace(/^__@(\w+)@\d+$/, '[$1]');
    return { name, isOptional, shape: this.read(this.#checker.getTypeOfSymbol(symbol)!) };
  }

  #call(signature: Signature): Call {
    const parameters = signature.getParameters().map((parameter) => {
      const node = parameter.valueDeclaration?.resolve() as
        | { questionToken?: object; dotDotDotToken?: object }
        | undefined;
      return this.#member(parameter, (node?.questionToken ?? node?.dotDotDotToken) !== undefined);
    });
    return { parameters, result: this.read(this.#checker.getReturnTypeOfSignature(signature)!) };
  }
}
