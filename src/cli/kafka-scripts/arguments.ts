/**
 * Parses command lines as the two libraries of Kafka's scripts do: JOpt Simple and argparse4j.
 * Existing shell scripts depend on their rules, such as that `-topic` also means `--topic`.
 */

/** The command line is wrong. The message goes to standard error, and the exit code is 1. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export interface Option {
  /** The text in the help. */
  readonly description: string;
  /** An `optional` value is the next argument, unless that is an option. */
  readonly takes: 'nothing' | 'value' | 'optional';
  /** Short names, and the names that older versions of Kafka have. */
  readonly aliases: readonly string[];
}

export interface NamedOption extends Option {
  readonly name: string;
}

export interface Syntax {
  /** The options by name, without dashes. If this is missing, all arguments are positional. */
  readonly options?: Readonly<Record<string, Option>>;
  /** The commands that ottla supports, if the first positional argument names one. */
  readonly commands?: readonly string[];
  /** The options of Kafka's script that ottla does not have. The error message says so. */
  readonly unsupported?: readonly string[];
  /**
   * Whether Kafka's script uses argparse4j instead of JOpt Simple. Then it has positional
   * arguments, a unique prefix of an option is enough, and the last of repeated values counts.
   */
  readonly isArgparse?: boolean;
}

/** A parsed command line. The methods take the name of an option without dashes, never an alias. */
export class Arguments {
  readonly #positionals: string[] = [];
  readonly #optionOrder: string[] = [];
  readonly #valuesByOption = new Map<string, string[]>();

  /** Parses `argv`. Throws a UsageError for an unknown command or option, or a missing value. */
  constructor(
    argv: readonly string[],
    private readonly syntax: Syntax,
  ) {
    const remainingWords = [...argv];
    for (let word = remainingWords.shift(); word !== undefined; word = remainingWords.shift()) {
      if (syntax.options === undefined) this.#positionals.push(word);
      else if (word === '--') this.#positionals.push(...remainingWords.splice(0));
      else if (isOption(word)) this.#readOption(word, remainingWords);
      else this.#positionals.push(word);
      // The options that follow an unsupported command are unknown too, but they are not the cause.
      this.#checkCommand(argv);
    }
  }

  /** The arguments that are not part of an option. */
  get positionals(): readonly string[] {
    return this.#positionals;
  }

  /** The names of the options in the order of the command line, with repetitions. */
  get optionOrder(): readonly string[] {
    return this.#optionOrder;
  }

  /** Returns the command of a tool without other positional arguments, or throws a UsageError. */
  requireCommand<Name extends string>(commands: readonly Name[]): Name {
    const command = commands.find((name) => name === this.#positionals[0]);
    if (command === undefined) throw new UsageError(`name a command: ${commands.join(', ')}`);
    // The message omits the argument, because it can be part of an unquoted password.
    if (this.#positionals.length > 1) throw new UsageError('unexpected argument');
    return command;
  }

  has(name: string): boolean {
    return this.#valuesByOption.has(name);
  }

  hasAny(...names: readonly string[]): boolean {
    return names.some((name) => this.has(name));
  }

  /** Returns those of the options that are on the command line. */
  filterPresent<Name extends string>(names: readonly Name[]): Name[] {
    return names.filter((name) => this.has(name));
  }

  /** Returns which of `names` is present. Throws a UsageError unless exactly one is. */
  requireOneOf<Name extends string>(names: readonly Name[]): Name {
    const [name, secondName] = this.filterPresent(names);
    if (name !== undefined && secondName === undefined) return name;
    const leadingNames = names.slice(0, -1).join(', --');
    throw new UsageError(`use exactly one of --${leadingNames} and --${names.at(-1)}`);
  }

  /** Returns the values of an option that can be repeated. */
  getAll(name: string): readonly string[] {
    return this.#valuesByOption.get(name) ?? [];
  }

  /** Returns the value of an option. Throws a UsageError if the syntax forbids its repetition. */
  get(name: string): string | undefined {
    const values = this.getAll(name);
    if (values.length > 1 && !this.syntax.isArgparse) {
      throw new UsageError(`--${name} can be used only once`);
    }
    return values.at(-1);
  }

  /** Like `get`, but also throws a UsageError if the option is missing. */
  getRequired(name: string): string {
    const value = this.get(name);
    if (value === undefined) throw new UsageError(`Missing required argument "[${name}]"`);
    return value;
  }

  /** Like `get`, but also throws a UsageError if the value is not an integer. */
  getInteger(name: string): number | undefined {
    const value = this.get(name);
    return value === undefined ? undefined : parseSignedInteger(`--${name}`, value);
  }

  /** Returns the values of a repeated option of the form `key=value`. A missing value is empty. */
  getPairs(name: string): Map<string, string> {
    const pairs = this.getAll(name).map(splitKeyValue);
    return new Map(pairs.map(({ key, value = '' }) => [key, value]));
  }

  /** Throws a UsageError unless the option has a value. */
  checkPresent(name: string): void {
    this.getRequired(name);
  }

  /** Throws a UsageError if the option `name` appears together with one of the `conflicts`. */
  checkExcludes(name: string, conflicts: readonly string[]): void {
    const [conflict] = this.filterPresent(conflicts);
    if (!this.has(name) || conflict === undefined) return;
    throw new UsageError(`--${name} cannot be combined with --${conflict}`);
  }

  /** Throws a UsageError if the option `name` appears without any of the `alternatives`. */
  checkNeedsOneOf(name: string, alternatives: readonly string[]): void {
    if (!this.has(name) || this.hasAny(...alternatives)) return;
    throw new UsageError(`--${name} needs --${alternatives.join(' or --')}`);
  }

  #checkCommand(argv: readonly string[]): void {
    const { commands } = this.syntax;
    const [command] = this.#positionals;
    if (commands === undefined || command === undefined || commands.includes(command)) return;
    // The word can be part of an unquoted password, so the message must omit it.
    if (argv.some((word) => word.includes('password=')))
      throw new UsageError('unexpected argument');
    throw new UsageError(`ottla supports ${commands.join(', ')}, but not '${command}'`);
  }

  /** Records an option. If its value is a separate word, removes that from `remainingWords`. */
  #readOption(word: string, remainingWords: string[]): void {
    const { key: spelling, value: attachedValue } = splitKeyValue(word.replace(/^--?/, ''));
    const { name, takes } = this.#findOption(spelling);
    const values = this.#valuesByOption.get(name) ?? [];
    this.#valuesByOption.set(name, values);
    this.#optionOrder.push(name);
    // A flag ignores an attached value, so even `--force=false` sets it.
    if (takes === 'nothing') return;

    const canTakeNextWord = takes === 'value' || !isOption(remainingWords[0] ?? '');
    let value = attachedValue;
    if (value === undefined && canTakeNextWord) value = remainingWords.shift();

    if (value !== undefined) values.push(value);
    else if (takes === 'value') throw new UsageError(`--${spelling} needs a value`);
  }

  #findOption(spelling: string): NamedOption {
    if (this.syntax.unsupported?.includes(spelling)) {
      throw new UsageError(`ottla does not support the option --${spelling}`);
    }

    let matches = this.#filterOptions((name) => name === spelling);
    if (matches.length === 0 && this.syntax.isArgparse) {
      matches = this.#filterOptions((name) => name.startsWith(spelling));
    }

    const [match, secondMatch] = matches;
    if (match === undefined) throw new UsageError(`${spelling} is not a recognized option`);
    if (secondMatch !== undefined) {
      throw new UsageError(`--${spelling} can mean --${match.name} or --${secondMatch.name}`);
    }
    return match;
  }

  #filterOptions(isMatch: (nameOrAlias: string) => boolean): NamedOption[] {
    return listOptions(this.syntax).filter(({ name, aliases }) => [name, ...aliases].some(isMatch));
  }
}

/** Declares an option without a value. */
export function defineFlag(description: string, ...aliases: string[]): Option {
  return { description, takes: 'nothing', aliases };
}

/** Declares an option that needs a value. */
export function defineValue(description: string, ...aliases: string[]): Option {
  return { description, takes: 'value', aliases };
}

/** Declares an option whose value can be left out. */
export function defineOptionalValue(description: string): Option {
  return { description, takes: 'optional', aliases: [] };
}

/** Lists the options of a tool, followed by those that all tools with its kind of syntax have. */
export function listOptions(syntax: Syntax): NamedOption[] {
  const options = { ...syntax.options };
  if (syntax.isArgparse) {
    options.help = defineFlag('print this help', 'h');
  } else {
    options.help = defineFlag('print this help');
    options.version = defineFlag('print the version of Kafka whose tool this replaces');
  }
  return Object.entries(options).map(([name, option]) => ({ name, ...option }));
}

/**
 * Parses a decimal integer, which is exact up to 2^53. For other text, throws a UsageError that
 * starts with `label`.
 */
export function parseSignedInteger(label: string, text: string): number {
  if (!/^[+-]?\d+$/.test(text)) throw new UsageError(`${label} must be an integer, not '${text}'`);
  return Number(text);
}

/** Splits a string at its first equals sign. Without one, the whole string is the key. */
export function splitKeyValue(text: string): { key: string; value?: string } {
  const index = text.indexOf('=');
  if (index < 0) return { key: text };
  return { key: text.slice(0, index), value: text.slice(index + 1) };
}

/** An option starts with a dash, but a lone dash or a negative number is not an option. */
function isOption(word: string): boolean {
  return /^-\D/.test(word);
}
