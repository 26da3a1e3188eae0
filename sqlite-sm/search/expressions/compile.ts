// Turns an expression into closures, with all names resolved.

import { type Bytes, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import { functions } from './functions.js';
import { operations } from './operators.js';
import type { Call, Chain, Expression } from './parser.js';
import type { RowBudget } from './row-budget.js';
import { type Cell, isTrue, MissingValueError, type Value, valueIn } from './values.js';

export type Evaluate = (cells: readonly Cell[]) => Value;

export interface Scope {
  /** The position of a property among the cells of a row. It throws if there is none. */
  positionOf(name: Bytes): number;
  readonly parameters: ReadonlyMap<Bytes, Bytes>;
  readonly budget: RowBudget;
  /** A condition that needs a missing property is false. Otherwise the whole expression fails. */
  readonly toleratesMissing?: boolean;
}

/** Charged to the budget of the row, because an exception takes microseconds. */
const exceptionBytes = 1024;

export function compile(expression: Expression, scope: Scope): Evaluate {
  switch (expression.kind) {
    case 'literal':
      return constant(expression.value, scope);
    case 'parameter': {
      const value = scope.parameters.get(expression.name);
      if (value !== undefined) return constant(value, scope);
      throw new SearchError(`No such parameter \`${shown(expression.name)}\``);
    }
    case 'property':
      return property(expression.name, scope);
    case 'not': {
      const holds = condition(expression.operand, scope);
      return (cells) => Number(!holds(cells));
    }
    case 'chain':
      return chain(expression, scope);
    case 'call':
      return call(expression, scope);
  }
}

function constant(value: Value, { budget }: Scope): Evaluate {
  return () => budget.spendOn(value);
}

function property(name: Bytes, scope: Scope): Evaluate {
  const position = scope.positionOf(name);
  return (cells) => {
    const value = valueIn(cells[position]);
    if (value !== undefined) return scope.budget.spendOn(value);
    throw new MissingValueError(
      'Could not find the value for a parameter name, consider using EXISTS if applicable for ' +
        shown(name),
    );
  };
}

function condition(expression: Expression, scope: Scope): (cells: readonly Cell[]) => boolean {
  const evaluate = compile(expression, scope);
  return (cells) => {
    try {
      return isTrue(evaluate(cells));
    } catch (error) {
      if (scope.toleratesMissing !== true || !(error instanceof MissingValueError)) throw error;
      scope.budget.spend(exceptionBytes);
      return false;
    }
  };
}

function chain({ operands, operators }: Chain, scope: Scope): Evaluate {
  if (operators[0] === '||' || operators[0] === '&&') {
    const conditions = operands.map((operand) => condition(operand, scope));
    if (operators[0] === '||') return (cells) => Number(conditions.some((holds) => holds(cells)));
    return (cells) => Number(conditions.every((holds) => holds(cells)));
  }
  const parts = operands.map((operand) => compile(operand, scope));
  const steps = operators.map((operator) => operations[operator as keyof typeof operations]);
  return (cells) => {
    let value = parts[0]!(cells);
    for (let at = 0; at < steps.length; at++) value = steps[at]!(value, parts[at + 1]!(cells));
    return value;
  };
}

function call(expression: Call, scope: Scope): Evaluate {
  const { name, operands } = expression;
  if (name === 'exists') return exists(expression, scope);
  if (name === 'case') return conditional(expression, scope);
  if (name === 'matched_terms') throw unsupported('The function matched_terms');
  const definition = functions.get(name);
  if (definition === undefined) throw new SearchError(`Unknown function name '${shown(name)}'`);
  const [least, most, run] = definition;
  checkCount(expression, least, most);
  const parts = operands.map((operand) => compile(operand, scope));
  const { budget } = scope;
  return (cells) => {
    const values = parts.map((part) => part(cells));
    return budget.spendOn(run(values, budget));
  };
}

function exists(expression: Call, scope: Scope): Evaluate {
  checkCount(expression, 1, 1);
  const operand = expression.operands[0]!;
  if (operand.kind === 'property') {
    const position = scope.positionOf(operand.name);
    return (cells) => Number((valueIn(cells[position]) ?? null) !== null);
  }
  const evaluate = compile(operand, scope);
  return (cells) => Number(evaluate(cells) !== null);
}

function conditional(expression: Call, scope: Scope): Evaluate {
  checkCount(expression, 3, 3);
  const holds = condition(expression.operands[0]!, scope);
  const [ifTrue, ifFalse] = expression.operands.slice(1).map((each) => compile(each, scope));
  return (cells) => (holds(cells) ? ifTrue!(cells) : ifFalse!(cells));
}

function checkCount({ name, operands: { length } }: Call, least: number, most: number): void {
  if (length >= least && length <= most) return;
  const expected =
    least === most ? least : length < least ? `at least ${least}` : `at most ${most}`;
  throw new SearchError(`Function '${name}' expects ${expected} arguments, but got ${length}`);
}
