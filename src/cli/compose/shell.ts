/**
 * Finds the programs that a service would run, by evaluating the syntax tree of its shell script.
 * Nothing is executed. It follows variables, `for` loops, functions and mounted scripts. The result
 * of a condition is unknown, so it visits each branch once and marks its calls, and a variable that
 * a branch changes becomes unknown. It assumes that the script does not fail.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import type * as Bash from 'unbash' with { 'resolution-mode': 'import' };
import type { Service } from './file';
import { mountedPath } from './mounts';
import { expandWord, UNKNOWN } from './shell-words';
import type { Variables } from './variables';

const { forEachChild, parse }: typeof Bash = require('unbash');

export interface Call {
  /** Without its directory and `.sh`. UNKNOWN for a syntax error, with the source in `args`. */
  readonly program: string;
  /** The program as written in the script. */
  readonly path: string;
  /** They can contain UNKNOWN. */
  readonly args: readonly string[];
  /** The variables that the script has exported or set for this call. */
  readonly exported: Variables;
  /** Empty if the call always runs. */
  readonly conditions: readonly Condition[];
}

/** The calls whose results decide whether another call runs. Empty if no call decides it. */
export type Condition = readonly Call[];

interface Scope {
  readonly conditions: readonly Condition[];
  readonly values: Map<string, readonly string[]>;
  readonly exported: Set<string>;
  /** The outer values of the `local` variables of the current function. */
  readonly shadowed: Map<string, readonly string[] | undefined>;
  readonly functions: Map<string, Bash.Function['body']>;
  /** `$0`, `$1` and so on. */
  readonly args: string[];
  readonly depth: number;
}

/** These commands skip the rest of their script, function or loop. */
const JUMPS = new Set(['exit', 'return', 'break', 'continue']);
/** Scripts call these programs to choose a branch. Other programs before `&&` should succeed. */
const TESTS = /^(\[\[?|test|[ef]?grep|false|return)$/;
const SHELLS = new Set(['sh', 'bash', 'ash', 'dash', 'zsh']);
/** These run the rest of their arguments. */
const WRAPPERS = new Set(['exec', 'env', 'nohup', 'time', 'timeout', 'command', 'sudo']);
const DECLARATIONS = new Set(['export', 'local', 'declare', 'readonly']);
const ASSIGNMENT = /^([A-Za-z_]\w*)=(.*)$/s;
const CREATES_TOPIC = /(\s--create|topic create)\b/;
/** A redirection into a file with the settings of a broker. */
const SETTINGS_FILE = />\s*["']?([\w./-]*\b(?:server|kafka|broker)\.properties)/g;
/** These limits stop the evaluation of endless recursion, and of huge loops or values. */
const MAX_DEPTH = 30;
const MAX_JUMPS = 100;
const MAX_STEPS = 12_500;
const MAX_BYTES = 256 * 1024;

/** The calls of one command of the service, in their order. */
export function callsOf(service: Service, command: readonly string[]): Call[] {
  const reader = new ScriptReader(service);
  const values = Object.entries(service.variables).map(
    ([name, value = '']) => [name, [value]] as const,
  );
  const scope: Scope = {
    conditions: [],
    values: new Map(values),
    exported: new Set(),
    shadowed: new Map(),
    functions: new Map(),
    args: [],
    depth: 0,
  };
  try {
    reader.call(command, scope);
  } catch (error) {
    // Extreme nesting overflows the stack, also in the parser. The user gets a note instead.
    if ((error as Error).name !== 'RangeError') throw error;
    reader.call([UNKNOWN], scope);
  }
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
      const shadowed: Scope['shadowed'] = new Map();
      this.#catchJumps(['return'], () =>
        this.#command(body, { ...inner([path, ...args]), shadowed }),
      );
      for (const [name, value] of shadowed) {
        if (value === undefined) scope.values.delete(name);
        else scope.values.set(name, value);
      }
    } else if (WRAPPERS.has(program)) {
      const start = args.findIndex((word) => !/^(-|\d+[smh]?$)/.test(word));
      if (start >= 0) this.#wrappedCommand(args.slice(start), scope);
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

  /** Reads a script, a function or a loop. These jumps have no effect beyond its end. */
  #catchJumps(words: readonly string[], read: () => void): void {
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
    const { commands, errors } = parse(text);
    // Like a shell, stop at the first syntax error.
    const valid = commands.filter(({ end }) => end < (errors?.[0]?.pos ?? Infinity));
    if (isSourced) this.#catchJumps(['return'], () => this.#read(valid, scope));
    else this.#catchJumps([...JUMPS], () => this.#read(valid, copyOf(scope)));
    if (errors?.length) this.#add(UNKNOWN, [text.slice(valid.at(-1)?.end)], scope);
    for (const [, file = ''] of text.matchAll(SETTINGS_FILE)) this.#add('>', [file], scope);
  }

  /** Returns the calls that the statements add. */
  #read(statements: readonly Bash.Statement[], scope: Scope): Call[] {
    const count = this.calls.length;
    for (const { command } of statements) {
      if (this.#steps++ === MAX_STEPS) this.#add(UNKNOWN, [], scope);
      if (this.#steps > MAX_STEPS) return [];
      if (command.type === 'AndOr') this.#list(command.commands, command.operators, scope);
      else this.#list([command], [], scope);
    }
    return this.calls.slice(count);
  }

  /** Reads pipelines with `&&` or `||` between them. */
  #list(pipelines: readonly Bash.PipelineNode[], operators: readonly string[], scope: Scope): void {
    const first = this.calls.length;
    let isTested = false;
    for (const [at, pipeline] of pipelines.entries()) {
      const isConditional = operators[at - 1] === '||' || isTested;
      const condition = isConditional ? this.calls.slice(first) : undefined;
      for (const command of pipeline.type === 'Pipeline' ? pipeline.commands : [pipeline]) {
        const read = (inner: Scope) => this.#command(command, inner);
        const count = this.calls.length;
        if (condition === undefined) read(scope);
        else {
          const inner = withCondition(scope, condition);
          // Without a test, only a failure leads here, as in `cd /data || exit`.
          const isFailure = !condition.some(({ program }) => TESTS.test(program));
          this.#catchJumps(isFailure ? ['exit'] : [], () => this.#branch(inner, read));
        }
        isTested ||= this.calls.length > count && TESTS.test(this.calls.at(-1)?.program ?? '');
      }
    }
  }

  #command(node: Bash.CommandNode | Bash.CompoundList, scope: Scope): void {
    if (node.type === 'Command') this.#simpleCommand(node, scope);
    else if (node.type === 'CompoundList') this.#read(node.commands, scope);
    else if (node.type === 'Function') {
      const { name, body } = node;
      scope.functions.set(name.value, body.type === 'BraceGroup' ? body.body : body);
    } else if (node.type === 'Redirected') {
      this.#command(node.command, scope);
      for (const redirect of node.redirects) this.#substitutions(redirect, scope);
    } else if (node.type === 'Coproc' || scope.depth >= MAX_DEPTH) this.#add(UNKNOWN, [], scope);
    else this.#block(node, { ...scope, depth: scope.depth + 1 });
  }

  #block(node: Bash.CompoundCommand, scope: Scope): void {
    switch (node.type) {
      case 'BraceGroup':
      case 'Subshell':
        this.#read(node.body.commands, node.type === 'Subshell' ? copyOf(scope) : scope);
        break;
      case 'TestCommand':
        this.#substitutions(node, scope);
        this.#add('[[', [], scope);
        break;
      case 'ArithmeticCommand':
        if (/\+\+|--|(?<![=!])=(?!=)/.test(node.body)) markUnknown([node.body], scope);
        this.#add('test', [], scope);
        break;
      case 'If':
        this.#branch(scope, () => this.#if(node, scope));
        break;
      case 'Case':
        this.#branch(withCondition(scope, []), (inner) => {
          for (const { body } of node.items) this.#read(body.commands, inner);
        });
        break;
      case 'While':
        this.#catchJumps(['break', 'continue'], () =>
          this.#branch(scope, () => this.#while(node, scope)),
        );
        break;
      default:
        this.#catchJumps(['break'], () => this.#for(node, scope));
    }
  }

  #if(node: Bash.If, outer: Scope): void {
    let scope = outer;
    for (const { clause, then } of [node, ...node.elif]) {
      scope = withCondition(scope, this.#read(clause.commands, scope));
      this.#read(then.commands, scope);
    }
    this.#read(node.else?.commands ?? [], scope);
  }

  #while({ clause, body }: Bash.While, scope: Scope): void {
    const test = this.#read(clause.commands, scope);
    const isEndless = test.length === 1 && /^(true|:)$/.test(test[0]?.path ?? '');
    this.#read(body.commands, isEndless ? scope : withCondition(scope, test));
  }

  #for(node: Bash.For | Bash.Select | Bash.ArithmeticFor, scope: Scope): void {
    const list = node.type === 'For' ? node.wordlist : undefined;
    const values = list?.flatMap((word) => expandRange(word, scope) ?? expand(word, scope));
    for (const value of values ?? [UNKNOWN]) {
      scope.values.set(loopVariable(node), [value]);
      this.#catchJumps(['continue'], () => this.#read(node.body.commands, scope));
    }
  }

  #branch(scope: Scope, read: (scope: Scope) => void): void {
    const before = new Map(scope.values);
    read(scope);
    for (const [name, value] of scope.values) {
      if (before.get(name) !== value) scope.values.set(name, [UNKNOWN]);
    }
  }

  #substitutions(node: Bash.SyntaxNode, scope: Scope): void {
    if (node.type === 'ProcessSubstitution') {
      if (scope.depth >= MAX_DEPTH) this.#add(UNKNOWN, [], scope);
      else this.#read(node.script?.commands ?? [], { ...copyOf(scope), depth: scope.depth + 1 });
    } else if (node.type !== 'CommandExpansion') {
      forEachChild(node, (child) => this.#substitutions(child, scope));
    } else if (CREATES_TOPIC.test(node.text)) {
      // Commands in `$(…)` are not evaluated, so the user needs a warning about this topic.
      this.#add(UNKNOWN, [node.text.replace(/[\s\\()`"]+/g, ' ')], scope);
    }
  }

  #simpleCommand(node: Bash.Command, scope: Scope): void {
    this.#substitutions(node, scope);
    const { name, args } = node;
    const assignments = node.prefix.filter((item) => item.type === 'Assignment');
    if (name === undefined) for (const assignment of assignments) assign(assignment, scope);
    else if (DECLARATIONS.has(name.text))
      for (const arg of args) declareVariable(name.text, arg, scope);
    else {
      const command = [name, ...args].flatMap((arg) =>
        arg.type === 'Word' ? expand(arg, scope) : arg.text,
      );
      const own = assignments.length === 0 ? scope : copyOf(scope);
      for (const assignment of assignments) declareVariable('export', assignment, own);
      if (/^(read|unset|let)$/.test(command[0] ?? '')) markUnknown(command.slice(1), scope);
      else this.call(command, own);
      if (command[0] === 'shift') scope.args.splice(1, Number(command[1] ?? 1));
    }
  }

  /** The arguments of a wrapper such as `env` are expanded, and can start with variables. */
  #wrappedCommand(args: readonly string[], scope: Scope): void {
    const start = args.findIndex((arg) => !ASSIGNMENT.test(arg));
    if (start < 0) return;
    const own = start === 0 ? scope : copyOf(scope);
    for (const arg of args.slice(0, start)) {
      const [, name = '', value = ''] = ASSIGNMENT.exec(arg) ?? [];
      own.values.set(name, [value]);
      own.exported.add(name);
    }
    this.call(args.slice(start), own);
  }
}

const withCondition = (scope: Scope, condition: Condition): Scope => ({
  ...scope,
  conditions: [...scope.conditions, condition],
});

/** For a child process, which cannot change the variables of its parent. */
const copyOf = (scope: Scope): Scope => ({
  ...scope,
  values: new Map(scope.values),
  exported: new Set(scope.exported),
});

/** Marks each variable that these words mention as unknown. */
function markUnknown(words: readonly string[], { values }: Scope): void {
  for (const name of words.join(' ').match(/(?<![\w-])[A-Za-z_]\w*/g) ?? []) {
    values.set(name, [UNKNOWN]);
  }
}

function loopVariable(node: Bash.For | Bash.Select | Bash.ArithmeticFor): string {
  if (node.type !== 'ArithmeticFor') return node.name.value;
  const target = node.initialize?.type === 'ArithmeticBinary' ? node.initialize.left : undefined;
  return target?.type === 'ArithmeticWord' ? target.value : '';
}

function expand(word: Bash.Word, { values, args }: Scope, isSplit = true): string[] {
  const lookup = (name: string) => {
    if (name === '@' || name === '*') return args.slice(1);
    return /^\d+$/.test(name) ? args.slice(Number(name), Number(name) + 1) : values.get(name);
  };
  const words = expandWord(word, lookup, isSplit);
  return words.join('').length > MAX_BYTES ? [UNKNOWN] : words;
}

/** The numbers of `{1..3}`, `$(seq 3)` or `$(seq 1 $N)`. Undefined for any other word. */
function expandRange({ text }: Bash.Word, scope: Scope): string[] | undefined {
  const seq = /^(?:\$\(|`)(seq \S+(?: \S+)?)[)`]$/.exec(text)?.[1] ?? '';
  const command = parse(seq).commands[0]?.command;
  const words =
    command?.type === 'Command' ? command.args.filter((arg) => arg.type === 'Word') : [];
  const limits =
    /^\{(\d+)\.\.(\d+)\}$/.exec(text)?.slice(1) ??
    words.map((word) => expand(word, scope).join(' '));
  const [first = '', last = ''] = limits.length === 1 ? ['1', ...limits] : limits;
  const length = Number(last) - Number(first) + 1;
  if (length < 1 || ![first, last].every((one) => /^(0|[1-9]\d{0,2})$/.test(one))) return undefined;
  return Array.from({ length }, (_none, at) => `${Number(first) + at}`);
}

function assign({ name, value, append, index }: Bash.Assignment, scope: Scope): void {
  const former = append ? scope.values.get(name) : [];
  if (index !== undefined) scope.values.set(name, [UNKNOWN]);
  else if (value.type === 'ArrayValue') {
    const items = value.elements.flatMap((word) => expand(word, scope));
    scope.values.set(name, [...(former ?? []), ...items]);
  } else {
    const text = (append ? (former?.[0] ?? UNKNOWN) : '') + expand(value, scope, false).join('');
    scope.values.set(name, [text.length > MAX_BYTES ? UNKNOWN : text]);
  }
}

/** Applies one argument of `export`, `local`, `declare` or `readonly`. */
function declareVariable(keyword: string, arg: Bash.CommandArgument, scope: Scope): void {
  const name = arg.type === 'Word' ? arg.text : arg.name;
  if (keyword === 'local' && !scope.shadowed.has(name)) {
    scope.shadowed.set(name, scope.values.get(name));
  }
  if (arg.type === 'Assignment') assign(arg, scope);
  if (keyword === 'export') scope.exported.add(name);
}

const exportedIn = ({ exported, values }: Scope): Variables =>
  Object.fromEntries([...exported].map((name) => [name, values.get(name)?.[0] ?? UNKNOWN]));
