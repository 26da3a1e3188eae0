// From rules such as `+@read -get` to the commands that they allow, in this version of Holt.

import { isForeignCommand } from './foreign-commands.js';

export interface NamedCommand {
  /** In lower case. A subcommand has the name of its container before it: `config|get`. */
  readonly name: string;
  /** As COMMAND shows them: `@read`. */
  readonly categories: readonly string[];
  /** Rules may name other subcommands than those that are listed. */
  readonly hasOthers?: true;
}

/** Users with the same rules share the result. More than this are not remembered. */
const rememberedMax = 1000;

export class CommandRights {
  /** With their subcommands, which follow each rule on the container. */
  readonly #families = new Map<string, string[]>();
  readonly #categories = new Map<string, string[]>();
  readonly #withOthers: ReadonlySet<string>;
  readonly #remembered = new Map<string, 'all' | ReadonlySet<string>>();

  constructor(commands: readonly NamedCommand[]) {
    for (const { name } of commands) this.#families.set(name, [name]);
    for (const { name } of commands) {
      const [container, subcommand] = name.split('|') as [string, string?];
      if (subcommand !== undefined) this.#families.get(container)?.push(name);
    }
    this.#withOthers = new Set(commands.filter((each) => each.hasOthers).map(({ name }) => name));
    for (const command of commands) {
      for (const category of command.categories) {
        const names = this.#categories.get(category) ?? [];
        names.push(command.name);
        this.#categories.set(category, names);
      }
    }
  }

  /** Whether a rule may name it. A category begins with `@`. */
  has(name: string): boolean {
    return this.#families.has(name) || this.#categories.has(name) || isForeignCommand(name);
  }

  /** Whether it is a container, and a rule can only name its subcommands. */
  hasSubcommands(name: string): boolean {
    return !this.#withOthers.has(name) && (this.#families.get(name)?.length ?? 0) > 1;
  }

  /** The first rule is `+@all` or `-@all`. */
  allowedBy(rules: readonly string[]): 'all' | ReadonlySet<string> {
    if (rules.length === 1 && rules[0] === '+@all') return 'all';
    const text = rules.join(' ');
    const known = this.#remembered.get(text);
    if (known !== undefined) return known;
    const allowed = new Set(rules[0] === '+@all' ? this.#families.keys() : []);
    for (const rule of rules.slice(1)) this.#apply(allowed, rule);
    if (this.#remembered.size >= rememberedMax) this.#remembered.clear();
    this.#remembered.set(text, allowed);
    return allowed;
  }

  #apply(allowed: Set<string>, rule: string): void {
    const name = rule.slice(1);
    const isAllowed = rule.startsWith('+');
    for (const member of this.#categories.get(name) ?? [name]) {
      const family = this.#families.get(member);
      // `+select|0` allows a command with one first argument.
      if (family === undefined && isAllowed && this.#families.has(member.split('|')[0] as string)) {
        allowed.add(member);
      }
      if (family === undefined) continue;
      for (const each of allowed) if (each.startsWith(`${member}|`)) allowed.delete(each);
      for (const each of family) {
        if (isAllowed) allowed.add(each);
        else allowed.delete(each);
      }
    }
  }
}
