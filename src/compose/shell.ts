/**
 * Finds out which programs a service would run, by reading its shell text. Nothing is ever run.
 * It follows variables, `for` loops, functions and mounted scripts. It cannot know the result of a
 * condition, so it reads each branch once, and a variable that a branch changes becomes unknown.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import type { Service } from './file';
import { mountedPath } from './mounts';
import { expandWord, tokensOf, UNKNOWN } from './shell-words';
import type { Variables } from './variables';

export interface Call {
  /** Without its folder and `.sh`. UNKNOWN for a broken script, whose text is then in `args`. */
  readonly program: string;
  /** They can contain UNKNOWN. */
  readonly args: readonly string[];
  /** The variables that the script has exported or set for this call. */
  readonly exported: Variables;
}

interface Scope {
  readonly values: Map<string, readonly string[]>;
  readonly exported: Set<string>;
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
const SHELLS = new Set(['sh', 'bash', 'ash', 'dash', 'zsh']);
/** These run the rest of their arguments. */
const WRAPPERS = new Set(['exec', 'env', 'nohup', 'time', 'timeout', 'command', 'sudo']);
const DECLARATIONS = new Set(['export', 'local', 'declare', 'readonly']);
const ASSIGNMENT = /^([A-Za-z_]\w*)(\+?)=(.*)$/s;
/** These limits end a script that calls itself, or that has huge loops or values. */
const MOST_DEPTH = 10;
const MOST_STEPS = 100_000;
const MOST_BYTES = 256 * 1024;

/** The calls of one command of the service, in their order. */
export function callsOf(service: Service, command: readonly string[]): Call[] {
  const reader = new ScriptReader(service);
  const values = Object.entries(service.variables).map(
    ([name, value = '']) => [name, [value]] as const,
  );
  reader.call(command, {
    values: new Map(values),
    exported: new Set(),
    functions: new Map(),
    args: [],
    depth: 0,
  });
  return reader.calls;
}

class ScriptReader {
  readonly calls: Call[] = [];
  #steps = 0;

  constructor(readonly service: Service) {}

  call([path, ...args]: readonly string[], scope: Scope): void {
    if (path === undefined || scope.depth > MOST_DEPTH) return;
    const program = posix.basename(path).replace(/\.sh$/, '');
    const inner = (words: string[]) => ({ ...scope, args: words, depth: scope.depth + 1 });
    const body = scope.functions.get(path);
    if (body !== undefined) this.#read(body, inner([path, ...args]));
    else if (WRAPPERS.has(program)) {
      const start = args.findIndex((word) => !/^(-|\d+[smh]?$)/.test(word));
      if (start >= 0) this.#simpleCommand(args.slice(start).map(quoted), scope);
    } else if (SHELLS.has(program) || path === 'source' || path === '.') {
      const start = args.findIndex(
        (word, at) => !/^[-+]/.test(word) && !/^-\w*o$/.test(args[at - 1] ?? ''),
      );
      const [first, ...rest] = start < 0 ? [] : args.slice(start);
      const isInline = args.slice(0, start).some((word) => /^-\w*c\w*$/.test(word));
      if (first !== undefined && isInline) this.#script(first, inner(rest));
      else this.call(first === undefined ? [] : [first, ...rest], scope);
    } else {
      const script = this.#mountedScript(path);
      if (script !== undefined) this.#script(script, inner([path, ...args]));
      else this.calls.push({ program, args, exported: exportedIn(scope) });
    }
  }

  #mountedScript(path: string): string | undefined {
    const { mounts, workingFolder } = this.service;
    if (path.includes(UNKNOWN)) return undefined;
    const file = mountedPath(mounts, posix.resolve(workingFolder, path));
    if (file === undefined || !existsSync(file)) return undefined;
    const found = statSync(file);
    if (!found.isFile() || found.size > MOST_BYTES) return undefined;
    const text = readFileSync(file, 'utf8').replaceAll('\r\n', '\n');
    return /^#!(?!.*sh\b)/.test(text) || text.includes('\0') ? undefined : text;
  }

  #script(text: string, scope: Scope): void {
    const tokens = tokensOf(text);
    if (tokens !== undefined) this.#read(tokens, scope);
    else this.calls.push({ program: UNKNOWN, args: [text], exported: {} });
  }

  #read(tokens: readonly string[], scope: Scope): void {
    for (let at = 0; at < tokens.length && this.#steps++ < MOST_STEPS; ) {
      const token = tokens[at] ?? '';
      const isFunction =
        token === 'function' ||
        (tokens[at + 1] === '(' && tokens[at + 2] === ')' && !token.endsWith('='));
      if (SEPARATORS.has(token) || BLOCK_ENDS.has(token)) at += 1;
      else if (isFunction) {
        const start = tokens.indexOf('{', at);
        const end = start < 0 ? tokens.length : endOfBlock(tokens, start);
        scope.functions.set(
          tokens[token === 'function' ? at + 1 : at] ?? '',
          tokens.slice(start + 1, end),
        );
        at = end;
      } else if (BLOCK_STARTS.has(token) && token !== '{') {
        const end = endOfBlock(tokens, at);
        if (token === 'for') this.#loop(tokens.slice(at + 1, end), scope);
        else this.#branches(tokens.slice(at + 1, end), scope);
        at = end;
      } else if (KEYWORDS.has(token)) at += 1;
      else at = this.#command(tokens, at, scope);
    }
  }

  #loop([name = '', ...rest]: readonly string[], scope: Scope): void {
    const start = rest.indexOf('do');
    const list = rest.slice(1, start).filter((word) => !SEPARATORS.has(word));
    const itemsOf = (word: string) => numbersOf(word, scope) ?? expand(word, scope);
    const values = rest[0] === 'in' ? list.flatMap(itemsOf) : [UNKNOWN];
    for (const value of values) {
      scope.values.set(name, [value]);
      this.#read(rest.slice(start + 1), scope);
    }
  }

  #branches(tokens: readonly string[], scope: Scope): void {
    const before = new Map(scope.values);
    this.#read(tokens, scope);
    for (const [name, value] of scope.values) {
      if (before.get(name) !== value) scope.values.set(name, [UNKNOWN]);
    }
  }

  /** Returns where the next command starts. */
  #command(tokens: readonly string[], start: number, scope: Scope): number {
    let end = start;
    while (end < tokens.length && !SEPARATORS.has(tokens[end] ?? '')) end += 1;
    const [, name, plus, value] = ASSIGNMENT.exec(tokens[end - 1] ?? '') ?? [];
    if (name === undefined || value !== '' || tokens[end] !== '(') {
      const words = tokens.slice(start, end);
      const isConditional =
        tokens[start - 1] === '||' ||
        (tokens[start - 1] === '&&' && /^\]\]?$/.test(tokens[start - 2] ?? ''));
      if (isConditional) this.#branches(words, scope);
      else this.#simpleCommand(words, scope);
      return end;
    }
    const close = tokens.includes(')', end) ? tokens.indexOf(')', end) : tokens.length;
    const items = tokens.slice(end + 1, close).filter((word) => word !== '\n');
    const former = plus ? (scope.values.get(name) ?? []) : [];
    scope.values.set(name, [...former, ...items.flatMap((word) => expand(word, scope))]);
    return close;
  }

  #simpleCommand(words: readonly string[], scope: Scope): void {
    const [first = '', ...rest] = words;
    if (DECLARATIONS.has(first)) {
      for (const word of rest) assign(word, scope, first === 'export');
      return;
    }
    const start = words.findIndex((word) => !ASSIGNMENT.test(word));
    if (start < 0) {
      for (const word of words) assign(word, scope, false);
      return;
    }
    const command = words.slice(start).flatMap((word) => expand(word, scope));
    if (command[0] === 'read' || command[0] === 'unset') {
      for (const name of command.slice(1)) scope.values.set(name, [UNKNOWN]);
      return;
    }
    if (command[0] === 'shift') scope.args.splice(1, Number(command[1] ?? 1));
    const own =
      start === 0
        ? scope
        : { ...scope, values: new Map(scope.values), exported: new Set(scope.exported) };
    for (const word of words.slice(0, start)) assign(word, own, true);
    this.call(command, own);
  }
}

/** The index of the word that ends the block which starts at `start`. */
function endOfBlock(tokens: readonly string[], start: number): number {
  let depth = 1;
  for (let at = start + 1; at < tokens.length; at++) {
    const [before = '', token = ''] = tokens.slice(at - 1, at + 1);
    if (!SEPARATORS.has(before) && !KEYWORDS.has(before)) continue;
    if (BLOCK_STARTS.has(token)) depth += 1;
    if (BLOCK_ENDS.has(token) && --depth === 0) return at;
  }
  return tokens.length;
}

function expand(word: string, { values, args }: Scope, isSplit = true): string[] {
  const lookup = (name: string) => {
    if (name === '@' || name === '*') return args.slice(1);
    return /^\d+$/.test(name) ? args.slice(Number(name), Number(name) + 1) : values.get(name);
  };
  const words = expandWord(word, lookup, isSplit);
  return words.join('').length > MOST_BYTES ? [UNKNOWN] : words;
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
