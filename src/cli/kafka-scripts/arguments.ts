/** Reads options as the two libraries of Kafka's tools do: JOpt Simple and argparse4j. */

/** The command line is wrong. The message goes to standard error, and the exit code is 1. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export interface Option {
  readonly describe: string;
  /** An `optional` value is the next argument, unless that is an option. */
  readonly takes: 'nothing' | 'value' | 'optional';
  /** Short names, and the names that older versions of Kafka have. */
  readonly aliases: readonly string[];
}

const option =
  (takes: Option['takes']) =>
  (describe: string, ...aliases: string[]): Option => ({ describe, takes, aliases });
export const flag = option('nothing');
export const string = option('value');
export const optionalString = option('optional');

export interface Syntax {
  /** By name, without dashes. If this is missing, all arguments are in `Arguments.positionals`. */
  readonly options?: Readonly<Record<string, Option>>;
  /** Options of the original that ottla does not have. The error message says so. */
  readonly unsupported?: readonly string[];
  /**
   * The original uses argparse4j: it has subcommands or other positional arguments, a unique prefix
   * of an option is enough, and the last of repeated values counts. Otherwise it uses JOpt Simple.
   */
  readonly isArgparse?: boolean;
}

/** Options are named without dashes, and never by an alias. All methods can throw a UsageError. */
export class Arguments {
  /** The arguments that are not part of an option. */
  readonly positionals: string[] = [];
  /** The names of the options in the order of the command line, with repetitions. */
  readonly order: string[] = [];
  readonly #given = new Map<string, string[]>();

  constructor(
    argv: readonly string[],
    private readonly syntax: Syntax,
  ) {
    const rest = [...argv];
    for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
      if (syntax.options === undefined) this.positionals.push(word);
      else if (word === '--') this.positionals.push(...rest.splice(0));
      else if (isOption(word)) this.#read(word, rest);
      else this.positionals.push(word);
    }
  }

  has(name: string): boolean {
    return this.#given.has(name);
  }

  /** Returns those of the options that are present. */
  among(...names: readonly string[]): string[] {
    return names.filter((name) => this.has(name));
  }

  /** The values of an option that can be repeated. */
  all(name: string): readonly string[] {
    return this.#given.get(name) ?? [];
  }

  string(name: string): string | undefined {
    const values = this.all(name);
    if (values.length <= 1 || this.syntax.isArgparse) return values.at(-1);
    throw new UsageError(`--${name} can be used only once`);
  }

  required(name: string): string {
    const value = this.string(name);
    if (value === undefined) throw new UsageError(`Missing required argument "[${name}]"`);
    return value;
  }

  integer(name: string): number | undefined {
    const value = this.string(name);
    return value === undefined ? undefined : integerOf(`--${name}`, value);
  }

  /** The values of a repeated option of the form `key=value`. A missing value is empty. */
  pairs(name: string): Map<string, string> {
    return new Map(
      this.all(name).map((pair) => {
        const [key = '', ...value] = pair.split('=');
        return [key, value.join('=')];
      }),
    );
  }

  /** Throws if the option `name` is given together with one of the `others`. */
  forbid(name: string, ...others: readonly string[]): void {
    const [other] = this.among(...others);
    if (!this.has(name) || other === undefined) return;
    throw new UsageError(`Option "[${name}]" can't be used with option "[${other}]"`);
  }

  /** Throws if the option `name` is given without any of the `others`. */
  needs(name: string, ...others: readonly string[]): void {
    if (!this.has(name) || this.among(...others).length > 0) return;
    throw new UsageError(`--${name} needs --${others.join(' or --')}`);
  }

  #read(word: string, rest: string[]): void {
    const [, typed = '', attached] = /^--?([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    const [name, { takes }] = this.#find(typed);
    const values = this.#given.get(name) ?? [];
    this.#given.set(name, values);
    this.order.push(name);
    if (takes === 'nothing') return;
    const takesNext = takes === 'value' || !isOption(rest[0] ?? '');
    const value = attached ?? (takesNext ? rest.shift() : undefined);
    if (value !== undefined) values.push(value);
    else if (takes === 'value') throw new UsageError(`--${typed} needs a value`);
  }

  #find(typed: string): [string, Option] {
    const { unsupported = [], isArgparse } = this.syntax;
    if (unsupported.includes(typed)) {
      throw new UsageError(`ottla does not support the option --${typed}`);
    }
    const all = Object.entries(optionsOf(this.syntax));
    const named = (matches: (name: string) => boolean) =>
      all.filter(([name, { aliases }]) => [name, ...aliases].some(matches));
    const exact = named((name) => name === typed);
    const [found, other] =
      exact.length === 0 && isArgparse ? named((name) => name.startsWith(typed)) : exact;
    if (found === undefined) throw new UsageError(`${typed} is not a recognized option`);
    if (other === undefined) return found;
    throw new UsageError(`--${typed} can mean --${found[0]} or --${other[0]}`);
  }
}

/** The options of a tool, and those that all tools have. */
export const optionsOf = ({ options, isArgparse }: Syntax): Record<string, Option> => ({
  ...options,
  help: flag('print this help', ...(isArgparse ? ['h'] : [])),
  ...(!isArgparse && { version: flag('print the version of Kafka whose tool this replaces') }),
});

const isOption = (word: string): boolean => /^-\D/.test(word);

/** Throws a UsageError that names `what`. */
export function integerOf(what: string, value: string): number {
  if (/^[+-]?\d+$/.test(value)) return Number(value);
  throw new UsageError(`${what} must be an integer, not '${value}'`);
}
