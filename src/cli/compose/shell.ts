/**
 * Finds out which programs a service would run, by reading its shell text. Nothing is ever run.
 * It follows variables, `for` loops, functions and mounted scripts. It cannot know the result of a
 * condition, so it reads each branch once and marks its calls, and a variable that a branch changes
 * becomes unknown. It assumes that the script does not fail.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import type { Service } from './file';
import { mountedPath } from './mounts';
import { expandWord, tokensOf, UNKNOWN } from './shell-words';
import type { Variables } from './variables';

export interface Call {
  /** Without its directory and `.sh`. UNKNOWN for a broken script, whose text is then in `args`. */
  readonly program: string;
  /** The program as the script writes it. */
  readonly path: string;
  /** They can contain UNKNOWN. */
  readonly args: readonly string[];
  /** The variables that the script has exported or set for this call. */
  readonly exported: Variables;
  /** Empty if the call is sure to run. */
  readonly conditions: readonly Condition[];
}

/** The calls whose results decide whether another call runs. Empty if no call decides it. */
export type Condition = readonly Call[];

interface Scope {
  readonly conditions: readonly Condition[];
  readonly values: Map<string, readonly string[]>;
  readonly exported: Set<string>;
  /** What the `local` variables of the current function were before it. */
  readonly hidden: Map<string, readonly string[] | undefined>;
  readonly functions: Map<string, readonly string[]>;
  /** `$0`, `$1` and so on. */
  readonly args: string[];
  readonly depth: number;
}

const SEPARATORS = new Set([';', ';;', '\n', '&', '&&', '||', '|', '(', ')']);
/** A command can follow these words. */
const KEYWORDS = new Set(['if', 'then', 'elif', 'else', 'while', 'until', 'do', '!', '{']);
const BLOCK_STARTS = new Set(['if', 'while', 'until', 'for', 'case', '{']);
const BLOCK_ENDS = new Set(['fi', 'done', 'esac', '}']);
/** What follows these words does not run, until the end of their script, function or loop. */
const JUMPS = new Set(['exit', 'return', 'break', 'continue']);
/** Scripts call these programs to choose a branch. Other programs before `&&` should succeed. */
const TESTS = /^(\[\[?|test|[ef]?grep|false|return)$/;
const SHELLS = new Set(['sh', 'bash', 'ash', 'dash', 'zsh']);
/** These run the rest of their arguments. */
const WRAPPERS = new Set(['exec', 'env', 'nohup', 'time', 'timeout', 'command', 'sudo']);
const DECLARATIONS = new Set(['export', 'local', 'declare', 'readonly']);
const ASSIGNMENT = /^([A-Za-z_]\w*)(\+?)=(.*)$/s;
/** A word such as `output=$(kafka-topics --create …)`. */
const CREATES_INSIDE = /^[^'`(]*(?:\$\(|`).*(?:\s--create|topic create)\b/s;
/** A redirection into a file with the settings of a broker. */
const SETTINGS_FILE = />\s*["']?([\w./-]*\b(?:server|kafka|broker)\.properties)/g;
/** These limits end a script that calls itself, or that has huge loops or values. */
const MAX_DEPTH = 30;
const MAX_JUMPS = 100;
const MAX_STEPS = 25_000;
const MAX_BYTES = 256 * 1024;

/** The calls of one command of the service, in their order. */
export function callsOf(service: Service, command: readonly string[]): Call[] {
  const reader = new ScriptReader(service);
  const values = Object.entries(service.variables).map(
    ([name, value = '']) => [name, [value]] as const,
  );
  reader.call(command, {
    conditions: [],
    values: new Map(values),
    exported: new Set(),
    hidden: new Map(),
    functions: new Map(),
    args: [],
    depth: 0,
  });
  return reader.calls;
}

class ScriptReader {
  readonly calls: Call[] = [];
  #steps = 0;
  #jumps: { readonly word: string; readonly conditions: readonly Condition[] }[] = [];
  /** After `cd`, a relative path could lead to the wrong file. */
  #knowsDir = true;

  constructor(readonly service: Service) {}

  call([path, ...args]: readonly string[], scope: Scope, isSourced = false): void {
    if (path === undefined) return;
    const program = posix.basename(path).replace(/\.sh$/, '');
    const inner = (words: string[]) => ({ ...scope, args: words, depth: scope.depth + 1 });
    const body = scope.functions.get(path);
    if (scope.depth > MAX_DEPTH) this.#add(path, args, scope);
    else if (body !== undefined) {
      const hidden: Scope['hidden'] = new Map();
      this.#ending(['return'], () => this.#read(body, { ...inner([path, ...args]), hidden }));
      for (const [name, value] of hidden) {
        if (value === undefined) scope.values.delete(name);
        else scope.values.set(name, value);
      }
    } else if (WRAPPERS.has(program)) {
      const start = args.findIndex((word) => !/^(-|\d+[smh]?$)/.test(word));
      if (start >= 0) this.#simpleCommand(args.slice(start).map(quoted), scope);
    } else if (path === 'source' || path === '.') this.call(args, scope, true);
    else if (SHELLS.has(program)) {
      const start = args.findIndex(
        (word, at) => !/^[-+]/.test(word) && !/^-\w*o$/.test(args[at - 1] ?? ''),
      );
      const [first, ...rest] = start < 0 ? [] : args.slice(start);
      const isInline = args.slice(0, start).some((word) => /^-\w*c\w*$/.test(word));
      if (first !== undefined && isInline) this.#script(first, inner(rest));
      else if (first !== undefined) this.call([first, ...rest], scope);
      // Without a file, a shell runs its standard input. Only the first one has none.
      else if (scope.depth > 0) this.#add(path, args, scope);
    } else {
      const script = this.#mountedScript(path);
      if (script !== undefined) this.#script(script, inner([path, ...args]), isSourced);
      else this.#add(path, args, scope);
    }
  }

  #add(path: string, args: readonly string[], scope: Scope): void {
    const program = posix.basename(path).replace(/\.sh$/, '');
    const conditions = [...scope.conditions, ...this.#jumps.flatMap((jump) => jump.conditions)];
    this.calls.push({ program, path, args, exported: exportedIn(scope), conditions });
    if (program === 'cd' || program === 'pushd') this.#knowsDir = false;
    const isFailure = /^(exit|return)$/.test(program) && /^-?[1-9]/.test(args[0] ?? '');
    if (JUMPS.has(program) && !isFailure) {
      // `break 2` leaves more than its own loop.
      const word = args.length > 0 && /^(break|continue)$/.test(program) ? 'exit' : program;
      const conditions = scope.conditions.length > 0 ? scope.conditions : [[]];
      if (this.#jumps.length < MAX_JUMPS) this.#jumps.push({ word, conditions });
    }
  }

  /** Reads a script, a function or a loop, at whose end these jumps arrive. */
  #ending(words: readonly string[], read: () => void): void {
    const count = this.#jumps.length;
    read();
    this.#jumps = this.#jumps.filter(({ word }, at) => at < count || !words.includes(word));
  }

  #mountedScript(path: string): string | undefined {
    const { mounts, workingDir } = this.service;
    if (path.includes(UNKNOWN) || !(this.#knowsDir || path.startsWith('/'))) return undefined;
    const file = mountedPath(mounts, posix.resolve(workingDir, path));
    if (file === undefined || !existsSync(file)) return undefined;
    const found = statSync(file);
    if (!found.isFile() || found.size > MAX_BYTES) return undefined;
    const text = readFileSync(file, 'utf8').replaceAll('\r\n', '\n');
    return /^#!(?!.*sh\b)/.test(text) || text.includes('\0') ? undefined : text;
  }

  #script(text: string, scope: Scope, isSourced = false): void {
    const tokens = tokensOf(text);
    if (tokens === undefined) this.#add(UNKNOWN, [text], scope);
    else if (isSourced) this.#ending(['return'], () => this.#read(tokens, scope));
    else this.#ending([...JUMPS], () => this.#read(tokens, copyOf(scope)));
    for (const [, file = ''] of text.matchAll(SETTINGS_FILE)) this.#add('>', [file], scope);
  }

  /** Reads a script, or the inside of a block. */
  #read(tokens: readonly string[], outer: Scope): void {
    let scope = outer;
    // The calls from this index on belong to the test of an `if` or `while`.
    let startOfTest = this.calls.length;
    for (let at = 0; at < tokens.length; ) {
      const token = tokens[at] ?? '';
      if (this.#steps++ === MAX_STEPS) this.#add(UNKNOWN, [], scope);
      if (this.#steps > MAX_STEPS) return;
      if (token === 'then' || token === 'do') {
        const test = this.calls.slice(startOfTest);
        const isEndless =
          token === 'do' && test.length === 1 && /^(true|:)$/.test(test[0]?.path ?? '');
        if (!isEndless) scope = under(scope, test);
      } else if (token === 'elif') startOfTest = this.calls.length;
      if (token === ';;') at = afterPattern(tokens, at);
      else if (startsCommand(token)) at = this.#list(tokens, at, scope);
      else at += 1;
    }
  }

  /** Reads commands with `&&`, `||` or `|` between them. Returns where the next command starts. */
  #list(tokens: readonly string[], start: number, scope: Scope): number {
    const first = this.calls.length;
    let isTested = false;
    let condition: Condition | undefined;
    for (let at = start; ; ) {
      const read = (inner: Scope): void => {
        at = this.#commandOrBlock(tokens, at, inner);
      };
      const count = this.calls.length;
      if (condition === undefined) read(scope);
      else {
        const inner = under(scope, condition);
        // Without a test, only a failure leads here, as in `cd /data || exit`.
        const isFailure = !condition.some(({ program }) => TESTS.test(program));
        this.#ending(isFailure ? ['exit'] : [], () => this.#branch(inner, read));
      }
      const operator = tokens[at];
      if (operator !== '&&' && operator !== '||' && operator !== '|') return at;
      isTested ||= this.calls.length > count && TESTS.test(this.calls.at(-1)?.program ?? '');
      if (operator !== '|') {
        condition = operator === '||' || isTested ? this.calls.slice(first) : undefined;
      }
      at += 1;
      while (tokens[at] === '\n' || tokens[at] === '!') at += 1;
    }
  }

  /** Returns where it ends. */
  #commandOrBlock(tokens: readonly string[], at: number, scope: Scope): number {
    const token = tokens[at] ?? '';
    const isFunction =
      token === 'function' ||
      (tokens[at + 1] === '(' && tokens[at + 2] === ')' && !token.endsWith('='));
    if (isFunction) {
      const start = tokens.indexOf('{', at);
      const end = start < 0 ? tokens.length : endOfBlock(tokens, start);
      const name = tokens[token === 'function' ? at + 1 : at] ?? '';
      scope.functions.set(name, tokens.slice(start + 1, end));
      return end + 1;
    }
    if (!BLOCK_STARTS.has(token) && token !== '(') return this.#command(tokens, at, scope);
    const end = endOfBlock(tokens, at);
    const inside = tokens.slice(at + 1, end);
    const inner = { ...scope, depth: scope.depth + 1 };
    const read = (branch: Scope) => this.#read(inside, branch);
    if (inner.depth > MAX_DEPTH) this.#add(UNKNOWN, inside, scope);
    // `(( … ))` is a test of numbers.
    else if (token === '(' && inside[0] === '(') {
      if (/\+\+|--|(?<![=!])=(?!=)/.test(inside.join(' '))) forget(inside, scope);
      this.#add('test', inside, scope);
    } else if (token === '{' || token === '(') read(token === '(' ? copyOf(inner) : inner);
    else if (token === 'if') this.#branch(inner, read);
    else if (token === 'case') {
      this.#branch(under(inner, []), (branch) => this.#read([';;', ...inside], branch));
    } else if (token === 'for') this.#ending(['break'], () => this.#loop(inside, inner));
    else this.#ending(['break', 'continue'], () => this.#branch(inner, read));
    return end + 1;
  }

  #loop([name = '', ...rest]: readonly string[], scope: Scope): void {
    const start = rest.indexOf('do');
    const list = rest.slice(1, start).filter((word) => !SEPARATORS.has(word));
    const itemsOf = (word: string) => numbersOf(word, scope) ?? expand(word, scope);
    const values = rest[0] === 'in' ? list.flatMap(itemsOf) : [UNKNOWN];
    // The loop `for ((i = 0; …))` sets a variable too.
    const variable = name === '(' ? (ASSIGNMENT.exec(rest[1] ?? '')?.[1] ?? '') : name;
    for (const value of values) {
      scope.values.set(variable, [value]);
      this.#ending(['continue'], () => this.#read(rest.slice(start + 1), scope));
    }
  }

  #branch(scope: Scope, read: (scope: Scope) => void): void {
    const before = new Map(scope.values);
    read(scope);
    for (const [name, value] of scope.values) {
      if (before.get(name) !== value) scope.values.set(name, [UNKNOWN]);
    }
  }

  /** Returns where it ends. */
  #command(tokens: readonly string[], start: number, scope: Scope): number {
    // `[[ a && b ]]` is one command.
    let end = tokens[start] === '[[' ? Math.max(start, tokens.indexOf(']]', start)) : start;
    while (end < tokens.length && !SEPARATORS.has(tokens[end] ?? '')) end += 1;
    const [, name, plus, value] = ASSIGNMENT.exec(tokens[end - 1] ?? '') ?? [];
    if (name === undefined || value !== '' || tokens[end] !== '(') {
      this.#simpleCommand(tokens.slice(start, end), scope);
      return end;
    }
    const close = tokens.includes(')', end) ? tokens.indexOf(')', end) : tokens.length;
    const items = tokens.slice(end + 1, close).filter((word) => word !== '\n');
    const former = plus ? (scope.values.get(name) ?? []) : [];
    scope.values.set(name, [...former, ...items.flatMap((word) => expand(word, scope))]);
    return close + 1;
  }

  #simpleCommand(words: readonly string[], scope: Scope): void {
    const [first = '', ...rest] = words;
    // Commands in `$(…)` are not read, so the user must hear of a topic in them.
    for (const word of words.filter((word) => CREATES_INSIDE.test(word))) {
      this.#add(UNKNOWN, [word.replace(/[\s\\()`"]+/g, ' ')], scope);
    }
    if (DECLARATIONS.has(first)) {
      for (const word of rest) {
        const name = word.replace(/\+?=.*/s, '');
        if (first === 'local' && !scope.hidden.has(name)) {
          scope.hidden.set(name, scope.values.get(name));
        }
        assign(word, scope, first === 'export');
      }
      return;
    }
    const start = words.findIndex((word) => !ASSIGNMENT.test(word));
    if (start < 0) {
      for (const word of words) assign(word, scope, false);
      return;
    }
    const command = words.slice(start).flatMap((word) => expand(word, scope));
    if (command[0] === 'read' || command[0] === 'unset' || command[0] === 'let') {
      forget(command.slice(1), scope);
      return;
    }
    if (command[0] === 'shift') scope.args.splice(1, Number(command[1] ?? 1));
    const own = start === 0 ? scope : copyOf(scope);
    for (const word of words.slice(0, start)) assign(word, own, true);
    this.call(command, own);
  }
}

const under = (scope: Scope, condition: Condition): Scope => ({
  ...scope,
  conditions: [...scope.conditions, condition],
});

/** For another process, whose changes of variables do not come back. */
const copyOf = (scope: Scope): Scope => ({
  ...scope,
  values: new Map(scope.values),
  exported: new Set(scope.exported),
});

/** Makes the variables unknown that these words name. */
function forget(words: readonly string[], { values }: Scope): void {
  for (const name of words.join(' ').match(/(?<![\w-])[A-Za-z_]\w*/g) ?? []) {
    values.set(name, [UNKNOWN]);
  }
}

const startsCommand = (token: string): boolean =>
  BLOCK_STARTS.has(token) ||
  token === '(' ||
  !(SEPARATORS.has(token) || KEYWORDS.has(token) || BLOCK_ENDS.has(token));

/** Where the commands of the next branch of a `case` start. */
const afterPattern = (tokens: readonly string[], at: number): number =>
  tokens.indexOf(')', at) + 1 || tokens.length;

/** The index of the word that ends the block which starts at `start`. */
function endOfBlock(tokens: readonly string[], start: number): number {
  const isSubshell = tokens[start] === '(';
  let depth = 1;
  for (let at = start + 1; at < tokens.length; at++) {
    const [before = '', token = ''] = tokens.slice(at - 1, at + 1);
    if (!isSubshell && !SEPARATORS.has(before) && !KEYWORDS.has(before)) continue;
    if (isSubshell ? token === '(' : BLOCK_STARTS.has(token)) depth += 1;
    if ((isSubshell ? token === ')' : BLOCK_ENDS.has(token)) && --depth === 0) return at;
  }
  return tokens.length;
}

function expand(word: string, { values, args }: Scope, isSplit = true): string[] {
  const lookup = (name: string) => {
    if (name === '@' || name === '*') return args.slice(1);
    return /^\d+$/.test(name) ? args.slice(Number(name), Number(name) + 1) : values.get(name);
  };
  const words = expandWord(word, lookup, isSplit);
  return words.join('').length > MAX_BYTES ? [UNKNOWN] : words;
}

/** The numbers of `{1..3}`, `$(seq 3)` or `$(seq 1 $N)`. Undefined for any other word. */
function numbersOf(word: string, scope: Scope): string[] | undefined {
  const limits =
    /^\{(\d+)\.\.(\d+)\}$/.exec(word)?.slice(1) ??
    /^(?:\$\(|`)seq (?:(\S+) )?(\S+)[)`]$/.exec(word)?.slice(1);
  const [first = '', last = ''] = limits?.map((one = '1') => expand(one, scope).join(' ')) ?? [];
  const length = Number(last) - Number(first) + 1;
  if (length < 1 || ![first, last].every((one) => /^(0|[1-9]\d{0,2})$/.test(one))) return undefined;
  return Array.from({ length }, (_none, at) => `${Number(first) + at}`);
}

function assign(word: string, scope: Scope, isExported: boolean): void {
  const [, name = word, plus, value] = ASSIGNMENT.exec(word) ?? [];
  if (value !== undefined)
    scope.values.set(name, expand(plus ? `\${${name}}${value}` : value, scope, false));
  if (isExported) scope.exported.add(name);
}

const exportedIn = ({ exported, values }: Scope): Variables =>
  Object.fromEntries([...exported].map((name) => [name, values.get(name)?.[0] ?? UNKNOWN]));

/** Protects a word from a second expansion. An assignment stays one. */
const quoted = (word: string): string =>
  word.replace(
    /^([A-Za-z_]\w*=)?(.*)$/s,
    (_all, name = '', rest) => `${name}'${rest.replaceAll("'", "'\\''")}'`,
  );
