// What the port does with the rules of ACL SETUSER before they go into the log: it finds mistakes,
// and replaces passwords by their hashes, so that no password leaves the server that got it.

import { databaseCount } from '../../sqlite-sm/internal.js';
import type { CommandRights } from './command-rights.js';
import {
  allowsAllKeys,
  applyToGrant,
  changeUser,
  databasesOf,
  hashOf,
  isHash,
  joinSelectors,
  newUser,
  parseKeyRule,
  rulesOfSelector,
  type User,
  type UserGrant,
  unclosedSelector,
} from './user.js';

/** Every command of a limited user looks through its patterns, and every server keeps all users. */
export const userLimits = {
  nameBytes: 1024,
  patternBytes: 1024,
  rules: 1024,
  /** As ACL LIST shows it. */
  textBytes: 64 * 1024,
} as const;

/**
 * What may be given at once: each word is compared with those before it, and all go into the log.
 * The limits are generous, so that ACL SETUSER accepts the line that ACL LIST prints for the
 * largest user, although that line also names the commands that the user may not run.
 */
const given = { words: 4 * userLimits.rules, bytes: 4 * userLimits.textBytes } as const;

const texts = {
  syntax: 'Syntax error',
  unknown: 'Unknown command or category name in ACL',
  afterAllKeys:
    "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have " +
    "any effect. Try 'resetkeys' to start with an empty list of patterns",
  afterAllChannels:
    "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not " +
    "have any effect. Try 'resetchannels' to start with an empty list of channels",
  noPassword: 'The password you are trying to remove from the user does not exist',
  malformedHash:
    'The password hash must be exactly 64 characters and contain only lowercase hexadecimal ' +
    'characters',
  firstOfSubcommand: 'Allowing first-arg of a subcommand is not supported',
  database: 'The provided database ID is out of range',
  tooLongPattern: `A pattern has at most ${userLimits.patternBytes} bytes`,
} as const;

/** Returns what is wrong with a name, in Redis' words. */
export function nameProblem(name: string): string | undefined {
  if (hasBlank(name)) return "Usernames can't contain spaces or null characters";
  return name.length > userLimits.nameBytes
    ? `Usernames have at most ${userLimits.nameBytes} bytes`
    : undefined;
}

/** Returns what is wrong with a change of this user, in Redis' words, without the code `ERR`. */
export function rulesProblem(
  user: User,
  rules: readonly string[],
  commands: CommandRights,
): string | undefined {
  const open = unclosedSelector(rules);
  if (open !== undefined) return `Unmatched parenthesis in acl selector starting at '${open}'.`;
  const joined = joinSelectors(rules);
  const excess = excessOf(joined);
  if (excess !== undefined) return excess;
  let changed = user;
  for (const rule of joined) {
    const problem = problemWith(changed, rule, commands);
    if (problem !== undefined) return `Error in ACL SETUSER modifier '${rule}': ${problem}`;
    changed = changeUser(changed, hashedRules([rule]));
  }
  return sizeProblem(changed);
}

/** Replaces `>password` and `<password` by `#hash` and `!hash`. */
export function hashedRules(rules: readonly string[]): string[] {
  return joinSelectors(rules).map((rule) => {
    if (!/^[<>]/.test(rule)) return rule;
    const hash = hashOf(Buffer.from(rule.slice(1), 'latin1'));
    return rule.startsWith('>') ? `#${hash}` : `!${hash}`;
  });
}

function excessOf(rules: readonly string[]): string | undefined {
  let words = 0;
  let bytes = 0;
  for (const rule of rules) {
    // A password of any length becomes a hash.
    if (!/^[<>]/.test(rule)) bytes += rule.length;
    if (bytes > given.bytes) return `Rules have at most ${given.bytes} bytes at once`;
    words += rule.startsWith('(') ? rulesOfSelector(rule).length : 1;
    if (words > given.words) return `There are at most ${given.words} rules at once`;
  }
  return undefined;
}

function sizeProblem({ passwords, grants }: User): string | undefined {
  const words = [
    ...passwords,
    ...grants.flatMap(({ keys, channels, commands }) => [...keys, ...channels, ...commands]),
  ];
  if (words.length > userLimits.rules) return `A user has at most ${userLimits.rules} rules`;
  const length = words.reduce((sum, word) => sum + word.length + 1, 0);
  return length > userLimits.textBytes
    ? `The rules of a user have at most ${userLimits.textBytes} bytes`
    : undefined;
}

const wordsOfUsers =
  /^(?:on|off|nopass|resetpass|(?:skip-)?sanitize-payload|clearselectors|reset)?$/i;

function problemWith(user: User, rule: string, commands: CommandRights): string | undefined {
  if (wordsOfUsers.test(rule)) return undefined;
  const text = rule.slice(1);
  switch (rule[0]) {
    case '>':
      return undefined;
    case '#':
      return isHash(text) ? undefined : texts.malformedHash;
    case '<':
      return user.passwords.includes(hashOf(Buffer.from(text, 'latin1')))
        ? undefined
        : texts.noPassword;
    case '!':
      if (!isHash(text)) return texts.malformedHash;
      return user.passwords.includes(text) ? undefined : texts.noPassword;
    case '(': {
      let selector = newUser('').grants[0];
      for (const each of rulesOfSelector(rule)) {
        // In the text of the user the selector would end there.
        if (each.endsWith(')')) return texts.syntax;
        const problem = problemWithGrant(selector, each, commands);
        if (problem !== undefined) return problem;
        selector = applyToGrant(selector, each);
      }
      return undefined;
    }
    default:
      return problemWithGrant(user.grants[0], rule, commands);
  }
}

const wordsOfGrants =
  /^(?:allkeys|resetkeys|~\*|allchannels|resetchannels|&\*|allcommands|nocommands|[+-]@all|alldbs|resetdbs)$/i;

function problemWithGrant(
  { keys, channels }: UserGrant,
  rule: string,
  commands: CommandRights,
): string | undefined {
  if (wordsOfGrants.test(rule)) return undefined;
  if (/^db=/i.test(rule)) return databaseProblem(rule);
  switch (rule[0]) {
    case '~':
    case '%': {
      if (allowsAllKeys(keys)) return texts.afterAllKeys;
      const parsed = parseKeyRule(rule);
      return parsed === undefined ? texts.syntax : patternProblem(parsed.pattern);
    }
    case '&':
      return channels[0] === '&*' ? texts.afterAllChannels : patternProblem(rule.slice(1));
    case '+':
      return commandProblem(rule.slice(1).toLowerCase(), commands);
    case '-':
      return commands.has(rule.slice(1).toLowerCase()) ? undefined : texts.unknown;
    default:
      return texts.syntax;
  }
}

function databaseProblem(rule: string): string | undefined {
  if (!/^db=-?\d+(?:,-?\d+)*$/i.test(rule)) return texts.syntax;
  const isKnown = databasesOf(rule)?.every((database) => database < databaseCount);
  return isKnown === true ? undefined : texts.database;
}

function patternProblem(pattern: string): string | undefined {
  if (hasBlank(pattern)) return texts.syntax;
  return pattern.length > userLimits.patternBytes ? texts.tooLongPattern : undefined;
}

function commandProblem(name: string, commands: CommandRights): string | undefined {
  if (commands.has(name)) return undefined;
  const end = name.lastIndexOf('|');
  if (end < 0) return texts.unknown;
  const command = name.slice(0, end);
  if (!commands.has(command) || command.startsWith('@')) return texts.unknown;
  if (command.includes('|')) return texts.firstOfSubcommand;
  if (end === name.length - 1) return texts.syntax;
  return commands.hasSubcommands(command) ? texts.unknown : undefined;
}

/** They would change the meaning of a line of ACL LIST. */
function hasBlank(text: string): boolean {
  return /[\0\t-\r ]/.test(text);
}
