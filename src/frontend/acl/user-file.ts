// Users in a file, as Redis keeps them in its `aclfile`: a line for each, as ACL LIST shows it.
//
//   user default on >password ~* &* +@all

import fs from 'node:fs';
import { splitInlineCommand } from '../../../resp/internal.js';
import { decodeText } from '../../disk/index.js';
import {
  type CommandRights,
  changeUser,
  hashedRules,
  type ListedUser,
  nameProblem,
  newUser,
  rulesProblem,
} from '../../users/index.js';
import { exposureProblem } from './exposure.js';

/** `problem`: what is wrong, with each line, in Redis' words. */
export type ReadUsers =
  | { readonly users: readonly ListedUser[]; readonly warnings: readonly string[] }
  | { readonly problem: string };

/** It is read in one turn. */
const fileBytesMax = 16 * 1024 * 1024;

/** `bind`: where the server listens. */
export function readUserFile(path: string, bind: string, commands: CommandRights): ReadUsers {
  try {
    const { size } = fs.statSync(path);
    if (size > fileBytesMax) return { problem: `'${path}' has more than ${fileBytesMax} bytes` };
    const read = parseUserFile(fs.readFileSync(path), path, commands);
    const problem = 'problem' in read ? undefined : exposureOf(read.users, bind);
    return problem === undefined ? read : { problem: `${path}: ${problem}` };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return { problem: `Error loading ACLs, opening file '${path}': ${message}` };
  }
}

function exposureOf(users: readonly ListedUser[], bind: string): string | undefined {
  return users
    .map(({ name, rules }) => exposureProblem(changeUser(newUser(name), rules), bind))
    .find((problem) => problem !== undefined);
}

/** `path` is for the messages. */
export function parseUserFile(text: Buffer, path: string, commands: CommandRights): ReadUsers {
  const users = new Map<string, ListedUser>();
  const problems: string[] = [];
  const warnings: string[] = [];
  for (const [at, line] of rawLinesOf(text).entries()) {
    if (/^[\t\v\f ]*(?:#|$)/.test(line)) continue;
    const where = `${path}:${at + 1}`;
    const user = parseLine(line, commands, (warning) => warnings.push(`${where}: ${warning}`));
    if (typeof user === 'string') problems.push(`${where}: ${user}`);
    else if (users.has(user.name)) problems.push(`${where}: Duplicate user '${user.name}' found`);
    else users.set(user.name, user);
  }
  if (problems.length > 0) return { problem: problems.join('. ') };
  // A file that lost its contents would open the server to all, or remove every user.
  if (users.size === 0) return { problem: `${path}: the file defines no user` };
  return { users: [...users.values()], warnings };
}

/** With one character per byte: passwords and patterns need not be UTF-8. */
function rawLinesOf(file: Buffer): string[] {
  const hasByteOrderMark = /^(?:efbbbf|fffe|feff)/.test(file.toString('hex', 0, 3));
  const bytes = hasByteOrderMark ? Buffer.from(decodeText(file)) : file;
  return bytes.toString('latin1').split(/\r\n?|\n/);
}

/**
 * Returns what is wrong with a line that has no user. As in Redis, quotes are ordinary characters.
 * Releases up to 0.5.0 removed them, so the passwords of that reading stay valid as well.
 */
function parseLine(
  line: string,
  commands: CommandRights,
  warn: (warning: string) => void,
): ListedUser | string {
  // Not \s or trim(): they take 0xA0, the last byte of "à" in UTF-8, for a space.
  const words = line.split(/[\t\v\f ]+/).filter((word) => word !== '');
  const user = parseWords(words, commands);
  const unquoted = /['"]/.test(line) ? parseUnquoted(line, commands) : undefined;
  if (unquoted === undefined) return user;
  if (typeof user === 'string') {
    warn('the quotes were removed. Redis has no quotes here, and would refuse this line');
    return unquoted;
  }
  warn(
    'as in Redis, quotes are part of names, patterns and passwords. A password is also accepted ' +
      'without its quotes: write it as #HASH to accept only one',
  );
  const own = passwordsOf(user);
  const others = passwordsOf(unquoted).filter((hash) => !own.includes(hash));
  return {
    // Otherwise `user "default" off` would leave the real default user open.
    name: unquoted.name === 'default' ? unquoted.name : user.name,
    rules: [...user.rules, ...others.map((hash) => `#${hash}`)],
  };
}

function parseUnquoted(line: string, commands: CommandRights): ListedUser | undefined {
  const words = splitInlineCommand(Buffer.from(line, 'latin1')) ?? [];
  const user = parseWords(
    words.map((word) => word.toString('latin1')),
    commands,
  );
  return typeof user === 'string' ? undefined : user;
}

function parseWords(words: readonly string[], commands: CommandRights): ListedUser | string {
  const [keyword, name, ...rules] = words;
  if (keyword !== 'user' || name === undefined) {
    return 'line should start with user keyword followed by the username';
  }
  if (nameProblem(name) !== undefined) return `username '${name}' contains invalid characters`;
  return rulesProblem(newUser(name), rules, commands) ?? { name, rules: hashedRules(rules) };
}

function passwordsOf({ name, rules }: ListedUser): readonly string[] {
  return changeUser(newUser(name), rules).passwords;
}
