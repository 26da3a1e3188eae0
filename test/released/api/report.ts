// The exports and their types as text, with a line for each member.

import type { Call, Exports, Member, Shape } from './shapes.js';

type OnNamed = (shape: Shape) => void;

/** An anonymous type may contain itself. */
const unfinished = new Set<Shape>();

export function reportOf(exports: Exports): string {
  const named = new Set<Shape>();
  const onNamed: OnNamed = (shape) => named.add(shape);
  const lines = [...exports].map(([name, shape]) => `${name}: ${textOf(shape, onNamed, true)}`);
  const definitions = new Set<string>();
  // The set grows meanwhile.
  for (const shape of named) {
    const isUnion = shape.kind === 'union';
    const body = isUnion ? [alternativesOf(shape, onNamed)] : linesOf(shape, onNamed);
    definitions.add([`${shape.kind} ${shape.name}`, ...body].join('\n  '));
  }
  return `${lines.sort().join('\n')}\n\n${[...definitions].sort().join('\n')}\n`;
}

/** `isConstant` leaves out the value of a literal, such as that of `applyVersionMax`. */
export function textOf(shape: Shape, onNamed: OnNamed = () => {}, isConstant = false): string {
  if (shape.kind === 'leaf') {
    if (shape.parts.length === 0) return (isConstant && shape.widened) || shape.name;
    return `${shape.name}<${shape.parts.map((part) => textOf(part, onNamed)).join(', ')}>`;
  }
  if (shape.name !== '') {
    onNamed(shape);
    return shape.name;
  }
  if (shape.kind === 'union') return alternativesOf(shape, onNamed);
  if (unfinished.has(shape)) return '…';
  unfinished.add(shape);
  const lines = linesOf(shape, onNamed);
  unfinished.delete(shape);
  if (lines.length === 1 && shape.members.length === 0) return lines[0]!;
  return isConstant ? ['{', ...lines, '}'].join('\n  ') : `{ ${lines.join('; ')} }`;
}

function alternativesOf({ parts, subset }: Shape, onNamed: OnNamed): string {
  const shown = subset ? [subset, ...parts.filter((part) => !subset.parts.includes(part))] : parts;
  const texts = new Set(
    shown.map((part) => textOf(part, onNamed).replace(/^\(.*/, (call) => `(${call})`)),
  );
  if (texts.has('true') && texts.delete('false')) texts.add('boolean').delete('true');
  return [...texts].sort().join(' | ');
}

function linesOf({ members, calls, constructs }: Shape, onNamed: OnNamed): string[] {
  const member = ({ name, isOptional, shape }: Member): string =>
    `${name}${isOptional ? '?' : ''}: ${textOf(shape, onNamed)}`;
  const call = ({ parameters, result }: Call): string =>
    `(${parameters.map(member).join(', ')}) => ${textOf(result, onNamed)}`;
  return [
    ...constructs.map((each) => `new ${call(each)}`),
    ...calls.map(call),
    ...members.map(member).sort(),
  ];
}
