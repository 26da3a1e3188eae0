// Completion and help from the reply to COMMAND DOCS, so they fit the release of the server.

import { itemsOf, textOf, type Value } from './value.js';

type Fields = ReadonlyMap<string, Value>;

export class CommandDocs {
  /** By name in capitals, as in `CLIENT LIST`. */
  readonly #commands = new Map<string, Fields>();

  /** Takes the reply in RESP2 or RESP3. An error reply gives no commands. */
  constructor(reply: Value) {
    this.#add(reply);
  }

  get isEmpty(): boolean {
    return this.#commands.size === 0;
  }

  /** The commands, subcommands or keywords that can replace the last word, and that word. */
  complete(line: string): [candidates: string[], word: string] {
    const words = line.trimStart().split(/\s+/);
    const word = words.pop()!;
    const isHelp = words[0]?.toUpperCase() === 'HELP';
    const before = words.slice(isHelp ? 1 : 0);
    const prefix = before.map((each) => `${each.toUpperCase()} `).join('');
    const names = [...this.#commands.keys()]
      .filter((name) => name.startsWith(prefix))
      .map((name) => name.slice(prefix.length));
    const command = this.#commands.get(this.#nameIn(before.join(' ')) ?? '');
    const others = isHelp ? (prefix === '' ? this.#groups() : []) : keywordsOf(command);
    const isLowerCase = /[a-z]/.test(word || (words[0] ?? ''));
    const candidates = [...names, ...others]
      .filter((each) => /^[!-~]+$/.test(each) && each.toUpperCase().startsWith(word.toUpperCase()))
      .map((each) => word + (isLowerCase ? each.toLowerCase() : each).slice(word.length));
    return [[...new Set(candidates)].sort(), word];
  }

  /** The syntax of the command with which the line begins, as in `GET key`. */
  syntax(line: string): string | undefined {
    const name = this.#nameIn(line);
    if (name === undefined) return undefined;
    return [name, ...argumentsOf(this.#commands.get(name)).map(syntaxOf)].join(' ');
  }

  /** Describes a command, or a group such as `@hash`. Without a topic, it lists the groups. */
  help(topic: string): string {
    if (topic === '') return `Groups: ${this.#groups().join(' ')}`;
    const wanted = this.#nameIn(topic);
    const group = topic.toLowerCase().replace(/^@?/, '@');
    const entries = [...this.#commands]
      .filter(([name, fields]) =>
        wanted === undefined ? groupOf(fields) === group : `${name} `.startsWith(`${wanted} `),
      )
      .map(([name, fields]) => {
        const lines = [this.syntax(name), textOf(fields.get('summary'))];
        const complexity = textOf(fields.get('complexity'));
        if (name === wanted && complexity !== '') lines.push(`Complexity: ${complexity}`);
        return lines.join('\n  ');
      });
    return entries.sort().join('\n') || `There is no command or group "${topic}"`;
  }

  #add(commands: Value | undefined): void {
    for (const [name, docs] of fieldsOf(commands)) {
      const fields = fieldsOf(docs);
      this.#commands.set(name.replace('|', ' ').toUpperCase(), fields);
      this.#add(fields.get('subcommands'));
    }
  }

  #nameIn(line: string): string | undefined {
    const words = line.trim().toUpperCase().split(/\s+/, 2);
    return [words.join(' '), words[0]!].find((name) => this.#commands.has(name));
  }

  #groups(): string[] {
    return [...new Set([...this.#commands.values()].map(groupOf))].sort();
  }
}

function fieldsOf(map: Value | undefined): Fields {
  const items = itemsOf(map);
  const fields = new Map<string, Value>();
  for (let at = 1; at < items.length; at += 2) fields.set(textOf(items[at - 1]), items[at]!);
  return fields;
}

function groupOf(command: Fields): string {
  const group = textOf(command.get('module') ?? command.get('group'));
  return group === 'ReJSON' ? '@json' : `@${group}`;
}

function argumentsOf(parent: Fields | undefined): Fields[] {
  return itemsOf(parent?.get('arguments')).map(fieldsOf);
}

function keywordsOf(parent: Fields | undefined): string[] {
  return argumentsOf(parent).flatMap((each) => [textOf(each.get('token')), ...keywordsOf(each)]);
}

function syntaxOf(argument: Fields): string {
  const type = textOf(argument.get('type'));
  const token = textOf(argument.get('token'));
  const flags = itemsOf(argument.get('flags')).map(textOf);
  const parts = argumentsOf(argument).map(syntaxOf);
  const isOptional = flags.includes('optional');
  const isRepeated = flags.includes('multiple');

  let value = textOf(argument.get('display_text') ?? argument.get('name'));
  if (type === 'pure-token') value = '';
  if (type === 'block') value = parts.join(' ');
  if (type === 'oneof') {
    value = parts.join(' | ');
    if (!isOptional || isRepeated || token !== '') value = `<${value}>`;
  }
  let text = `${token} ${value}`.trim();
  if (isRepeated) text += ` [${flags.includes('multiple_token') ? text : value} ...]`;
  return isOptional ? `[${text}]` : text;
}
