// Splits a command that moves or pops elements into one command for each of its keys, so that no
// group has to send a whole collection (docs/decisions/transactions.md#element-moves).
//
// What happens to one key depends on the others, so the split is a guess. The groups try it in a
// dry run, and their replies confirm it or lead to a better one:
//
//   RPOPLPUSH a b   ─▶   RPOP a → "x"   LPUSH b <placeholder>   wrong element
//                   ─▶   RPOP a → "x"   LPUSH b x               confirmed

import { errors, isErrorReply, nullArrayReply, type Reply } from '../../resp/internal.js';
import { type Command, commandKeys } from '../../sqlite-sm/internal.js';
import { withFewerKeys } from './fewer-keys.js';

type Args = readonly Buffer[];

export interface Guess {
  /** One for each key, in their order. One that stays the same in the next guess is not copied. */
  readonly commands: readonly Args[];
  /** Undefined when the replies to `commands` confirm this guess. */
  correct(replies: readonly Reply[]): Guess | undefined;
  /** The reply to the whole command, from replies that confirm this guess. */
  replyOf(replies: readonly Reply[]): Reply;
}

/**
 * Stand for the elements of a batch that are not known yet. When a later move takes a placeholder,
 * it moves the same element, so a chain of moves needs no more dry runs than one move.
 */
export class Placeholders {
  #count = 0;
  /** Undefined: the move has found no element. */
  readonly #elements = new Map<string, Buffer | undefined>();

  draw(): Buffer {
    this.#count += 1;
    return Buffer.from(`${placeholderPrefix}${String(this.#count).padStart(10, '0')}`);
  }

  define(placeholder: Buffer, element: Buffer | undefined): void {
    this.#elements.set(placeholder.toString('latin1'), element);
  }

  resolve(element: Buffer): Buffer | undefined {
    if (element.length !== placeholderPrefix.length + 10) return element;
    const text = element.toString('latin1');
    return this.#elements.has(text) ? this.#elements.get(text) : element;
  }

  /** After each dry run, so that a real element with the same bytes costs only one more. */
  forget(): void {
    this.#elements.clear();
  }
}

const placeholderPrefix = 'holt|element|';

/** Undefined for other commands. `args` have the right arity, and keys of several groups. */
export function firstGuess(
  command: Command,
  args: Args,
  placeholders: Placeholders,
): Guess | undefined {
  switch (command.name) {
    case 'rpoplpush':
    case 'brpoplpush':
      return listMove(command, args, ['right', 'left'], placeholders);
    case 'lmove':
    case 'blmove':
      return listMove(command, args, args.slice(3, 5).map(wordOf), placeholders);
    case 'smove':
      return setMove(args);
    case 'lmpop':
    case 'blmpop':
    case 'blpop':
    case 'brpop':
    case 'zmpop':
    case 'bzmpop':
    case 'bzpopmin':
    case 'bzpopmax': {
      const argsFor = withFewerKeys(command, args);
      return popFrom(0, (place) => argsFor([place]), commandKeys(command, args).map(probeOf));
    }
    default:
      return undefined;
  }
}

const zero = Buffer.from('0');
const lpop = Buffer.from('lpop');

/**
 * Replies with a null array when the key does not exist, and with WRONGTYPE when it is no list. As
 * a write that changes nothing, it counts no lookup and causes no `keymiss`, like the move itself.
 */
function probeOf(key: Buffer): Args {
  return [lpop, key, zero];
}

function wordOf(argument: Buffer): string {
  return argument.toString('latin1', 0, 'right'.length + 1).toLowerCase();
}

// ---------------------------------------------------------------------------- pops

/** Guesses that the key at `chosen` is the first that exists. */
function popFrom(chosen: number, popAt: (place: number) => Args, probes: readonly Args[]): Guess {
  return {
    commands: probes.with(chosen, popAt(chosen)),
    correct: (replies) => {
      const first = replies.findIndex((reply) => reply !== nullArrayReply);
      return first < 0 || first === chosen ? undefined : popFrom(first, popAt, probes);
    },
    replyOf: (replies) => replies[chosen] as Reply,
  };
}

// ---------------------------------------------------------------------------- moves

interface Move {
  readonly take: Args;
  /** From the reply to `take`. Undefined: it has taken nothing. */
  elementIn(reply: Reply): Buffer | undefined;
  put(element: Buffer): Args;
  readonly probeSource: Args;
  /** Changes nothing, and replies WRONGTYPE when `put` would. */
  readonly probeTarget: Args;
  /** The reply when the source does not exist. */
  readonly nothing: Reply;
  readonly placeholders?: Placeholders;
}

function listMove(
  command: Command,
  args: Args,
  ends: readonly string[],
  placeholders: Placeholders,
): Guess {
  const [, source, target] = args as [Buffer, Buffer, Buffer];
  const probeTarget = probeOf(target);
  const awaited = command.awaits?.(args);
  const isValid = ends.every((end) => end === 'left' || end === 'right');
  if (!isValid || (awaited !== undefined && 'kind' in awaited)) {
    // It replies with its error before it looks at a key.
    const commands = [args.with(2, source), probeTarget];
    return { commands, correct: () => undefined, replyOf: ([error]) => error as Reply };
  }
  const push = Buffer.from(ends[1] === 'left' ? 'lpush' : 'rpush');
  const move: Move = {
    take: [Buffer.from(ends[0] === 'left' ? 'lpop' : 'rpop'), source],
    elementIn: (reply) => (Buffer.isBuffer(reply) ? reply : undefined),
    put: (element) => [push, target, element],
    probeSource: probeOf(source),
    probeTarget,
    nothing: null,
    placeholders,
  };
  return moving(move, placeholders.draw(), 1);
}

function setMove(args: Args): Guess {
  const [, source, target, member] = args as [Buffer, Buffer, Buffer, Buffer];
  const move: Move = {
    take: [Buffer.from('srem'), source, member],
    elementIn: (reply) => (reply === 1 ? member : undefined),
    put: () => [Buffer.from('sadd'), target, member],
    probeSource: probeOf(source),
    probeTarget: [Buffer.from('spop'), target, zero],
    nothing: 0,
  };
  return moving(move, member);
}

/**
 * A move that took the placeholder of a move without an element has learned nothing, and pushes
 * another placeholder. After so many it guesses that there is no element, as between empty lists.
 */
const placeholdersMax = 4;

/**
 * Guesses that the target has the right type, and that the source gives this element or none.
 * `placeholderCount`: above 0 when `element` is a placeholder, counting the earlier ones.
 */
function moving(move: Move, element: Buffer | undefined, placeholderCount = 0): Guess {
  const { placeholders } = move;
  return {
    commands: [move.take, element === undefined ? move.probeTarget : move.put(element)],
    correct: ([taken, put]) => {
      const isRefused = isErrorReply(put as Reply);
      const found = isRefused ? undefined : move.elementIn(taken as Reply);
      const next = found && (placeholders === undefined ? found : placeholders.resolve(found));
      if (placeholderCount > 0) placeholders?.define(element as Buffer, next);
      if (isRefused) return refused(move);
      const isRight = found === undefined ? element === undefined : element?.equals(found) === true;
      if (isRight) return undefined;
      const isUnknown = found !== undefined && next === undefined;
      if (!isUnknown || placeholderCount === placeholdersMax) return moving(move, next);
      return moving(move, placeholders?.draw(), placeholderCount + 1);
    },
    replyOf: ([taken]) => taken as Reply,
  };
}

/** Guesses that the target has another type. */
function refused(move: Move): Guess {
  return {
    commands: [move.probeSource, move.probeTarget],
    correct: ([, target]) => (isErrorReply(target as Reply) ? undefined : moving(move, undefined)),
    replyOf: ([source]) => (source === nullArrayReply ? move.nothing : errors.wrongType),
  };
}
