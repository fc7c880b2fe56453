/**
 * Finds the programs that a service would run, by evaluating the syntax tree of its shell script.
 * Nothing is executed. It follows variables, `for` loops, functions and mounted scripts. The result
 * of a condition is unknown, so it visits each branch once and marks its calls, and a variable that
 * a branch changes becomes unknown. It assumes that the script does not fail.
 */
import { readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { types } from 'node:util';
import type * as Bash from 'unbash' with { 'resolution-mode': 'import' };
import { unreachable } from '../../base/invariant';
import { systemErrorCode } from '../../base/system-error';
import type { Service } from './file';
import { findHostPath } from './mounts';
import {
  assignVariable,
  collectExports,
  declareVariable,
  expandRange,
  expandWord,
  forkScope,
  markUnknown,
  restoreShadowedValues,
  type VariableScope,
  visitBranch,
} from './shell-scope';
import { UNKNOWN } from './shell-words';

// The types of this ES module need `resolution-mode`, which only a type import can have.
const { forEachChild, parse }: typeof Bash = require('unbash');

/** One invocation of a program. */
export interface Call {
  /**
   * The name without its directory and `.sh`. It is UNKNOWN for code that cannot be evaluated, such
   * as a syntax error. Then `args` may hold the source.
   */
  readonly program: string;
  /** The program as written in the script. */
  readonly path: string;
  /** The expanded arguments, which can contain UNKNOWN. */
  readonly args: readonly string[];
  /** The variables that the script has exported or set for this call. */
  readonly exported: Readonly<Record<string, string>>;
  /** Empty if the call always runs. */
  readonly conditions: readonly Condition[];
}

/** The calls whose results decide whether another call runs. Empty if no call decides it. */
export type Condition = readonly Call[];

interface Scope extends VariableScope {
  readonly conditions: readonly Condition[];
  readonly functions: Map<string, Bash.Function['body']>;
  /** The number of enclosing blocks, functions and scripts. */
  readonly depth: number;
}

/** A command such as `exit`. The calls that it could skip inherit its conditions. */
interface Jump {
  readonly keyword: string;
  readonly conditions: readonly Condition[];
}

type ForLoop = Bash.For | Bash.Select | Bash.ArithmeticFor;

/** A condition that no call decides, such as a pattern of `case`. */
const OPAQUE_CONDITION: Condition = [];
/** These commands skip the rest of their script, function or loop. */
const JUMP_KEYWORDS = ['exit', 'return', 'break', 'continue'];
/**
 * Scripts call these programs to choose a branch, and `return` ends a function that may do so.
 * Other programs before `&&` are assumed to succeed.
 */
const TEST_PROGRAMS = new Set(['[', '[[', 'test', 'grep', 'egrep', 'fgrep', 'false', 'return']);
const SHELLS = new Set(['sh', 'bash', 'ash', 'dash', 'zsh']);
/** These programs run the rest of their arguments. */
const WRAPPERS = new Set(['exec', 'env', 'nohup', 'time', 'timeout', 'command', 'sudo']);
const DECLARATIONS = new Set(['export', 'local', 'declare', 'readonly']);
/** These commands change the variables that their arguments name. */
const VARIABLE_MODIFIERS = new Set(['read', 'unset', 'let']);

/** Matches an option of a wrapper, or the duration of `timeout`. */
const WRAPPER_OPTION = /^(-|\d+[smh]?$)/;
const SHELL_OPTION = /^[-+]/;
/** Matches `-o` or `-euo`, after which a value such as `pipefail` follows. */
const SHELL_OPTION_WITH_VALUE = /^-\w*o$/;
/** Matches `-c`, also among other letters. */
const INLINE_SCRIPT_OPTION = /^-\w*c\w*$/;
/** Matches the start of a flag within a string, as in `redpanda start --smp 1`. */
const FLAG = /(^|\s)--?\w/;
const NON_SHELL_SHEBANG = /^#!(?!.*sh\b)/;
const NONZERO_STATUS = /^-?[1-9]/;
const ASSIGNMENT = /^[A-Za-z_]\w*=/;
/** Matches `++`, `--` and `=`, but not `==` or `!=`. */
const ARITHMETIC_ASSIGNMENT = /\+\+|--|(?<![=!])=(?!=)/;
const TOPIC_CREATION = /(\s--create|topic create)\b/;
/** Matches what separates the words in the source of `$(…)`. */
const SUBSTITUTION_PUNCTUATION = /[\s\\()`"]+/g;
/** Captures the target of a redirection in text, which may run as a script later. */
const QUOTED_REDIRECT = /(?<![-=])>\s*["']?([^\s"';&|>)`]+)/g;

// These limits stop the evaluation of endless recursion, and of huge loops or files.
const MAX_DEPTH = 30;
const MAX_JUMPS = 100;
const MAX_STEPS = 12_500;
const MAX_SCRIPT_BYTES = 256 * 1024;

/** Returns the calls that `command` would make in the container of the service, in their order. */
export function findCalls(service: Service, command: readonly string[]): readonly Call[] {
  return evaluate(service, command).calls;
}

/** Returns the calls of `command`, and the files into which it redirects output in any branch. */
export function evaluate(service: Service, command: readonly string[]): CallCollector {
  const scope: Scope = {
    conditions: [],
    values: new Map(Object.entries(service.variables).map(([name, value = '']) => [name, [value]])),
    exportedNames: new Set(),
    shadowedValues: new Map(),
    functions: new Map(),
    args: [],
    depth: 0,
  };

  const collector = new CallCollector(service);
  try {
    collector.visitCall(command, scope);
  } catch (error) {
    // Extreme nesting overflows the stack, also in the parser. The user gets a note instead.
    // `instanceof` would miss an error from another realm, such as a test runner's sandbox.
    if (!types.isNativeError(error) || error.name !== 'RangeError') throw error;
    collector.visitCall([UNKNOWN], scope);
  }
  return collector;
}

class CallCollector {
  readonly redirectTargets: string[] = [];
  readonly #calls: Call[] = [];
  #stepCount = 0;
  /** The jumps whose script, function or loop has not ended yet, oldest first. */
  #pendingJumps: Jump[] = [];
  /** After `cd`, a relative path could lead to the wrong file. */
  #hasChangedDir = false;

  constructor(private readonly service: Service) {}

  get calls(): readonly Call[] {
    return this.#calls;
  }

  /** Follows expanded words into the function or script that they call, or else records them. */
  visitCall(words: readonly string[], scope: Scope, { isSourced = false } = {}): void {
    const [path, ...args] = words;
    if (path === undefined) return;

    const fileName = removeDirectory(path);
    const functionBody = scope.functions.get(path);
    if (scope.depth > MAX_DEPTH) {
      this.#record(path, args, scope);
    } else if (functionBody !== undefined) {
      this.#visitFunctionBody(functionBody, enterCall(scope, words));
    } else if (WRAPPERS.has(fileName) && !isSourced) {
      this.#visitWrapper(args, scope);
    } else if (path === 'source' || path === '.') {
      this.visitCall(args, scope, { isSourced: true });
    } else if (SHELLS.has(fileName)) {
      this.#visitShell(path, args, scope);
    } else {
      const script = this.#readMountedScript(path);
      if (script === undefined) this.#record(path, args, scope);
      else this.#visitScript(script, enterCall(scope, words), { isSourced });
    }
  }

  #visitFunctionBody(body: Bash.Function['body'], scope: Scope): void {
    const functionScope: Scope = { ...scope, shadowedValues: new Map() };
    this.#catchJumps(['return'], () => this.#visitCommand(body, functionScope));
    restoreShadowedValues(functionScope);
  }

  /** The arguments of a wrapper such as `env` are options, then variables, then the command. */
  #visitWrapper(args: readonly string[], scope: Scope): void {
    const optionCount = args.findIndex((arg) => !WRAPPER_OPTION.test(arg));
    if (optionCount < 0) return;
    const operands = args.slice(optionCount);
    const assignmentCount = operands.findIndex((arg) => !ASSIGNMENT.test(arg));
    if (assignmentCount < 0) return;

    const callScope = assignmentCount === 0 ? scope : forkScope(scope);
    for (const assignment of operands.slice(0, assignmentCount)) {
      const equalsIndex = assignment.indexOf('=');
      const name = assignment.slice(0, equalsIndex);
      callScope.values.set(name, [assignment.slice(equalsIndex + 1)]);
      callScope.exportedNames.add(name);
    }
    this.visitCall(operands.slice(assignmentCount), callScope);
  }

  #visitShell(path: string, args: readonly string[], scope: Scope): void {
    const scriptIndex = args.findIndex(
      (arg, index) =>
        !SHELL_OPTION.test(arg) && !SHELL_OPTION_WITH_VALUE.test(args[index - 1] ?? ''),
    );
    const script = args[scriptIndex];
    if (script === undefined) {
      // Without a script, a shell runs its standard input. Only the outermost one has no input.
      if (scope.depth > 0) this.#record(path, args, scope);
      return;
    }

    const isInline = args.slice(0, scriptIndex).some((arg) => INLINE_SCRIPT_OPTION.test(arg));
    if (isInline) this.#visitScript(script, enterCall(scope, args.slice(scriptIndex + 1)));
    else this.visitCall(args.slice(scriptIndex), scope);
  }

  #readMountedScript(path: string): string | undefined {
    if (path.includes(UNKNOWN)) return undefined;
    if (this.#hasChangedDir && !posix.isAbsolute(path)) return undefined;

    const { mounts, workingDir } = this.service;
    const hostPath = findHostPath(mounts, posix.resolve(workingDir, path));
    return hostPath === undefined ? undefined : readShellScript(hostPath);
  }

  #visitScript(text: string, scope: Scope, { isSourced = false } = {}): void {
    const { commands, errors } = parse(text);
    // Like a shell, stop at the first syntax error.
    const syntaxError = errors?.[0];
    const statements = commands.filter(({ end }) => end < (syntaxError?.pos ?? Infinity));
    if (isSourced) this.#catchJumps(['return'], () => this.#visitStatements(statements, scope));
    else this.#catchJumps(JUMP_KEYWORDS, () => this.#visitStatements(statements, forkScope(scope)));

    if (syntaxError !== undefined) {
      const unparsedText = text.slice(statements.at(-1)?.end);
      this.#record(UNKNOWN, [unparsedText], scope);
    }
  }

  /** Returns the calls that the statements add, or none once MAX_STEPS ends the evaluation. */
  #visitStatements(statements: readonly Bash.Statement[], scope: Scope): Call[] {
    const firstCallIndex = this.#calls.length;
    for (const { command } of statements) {
      // Only the first statement beyond the limit is reported.
      if (this.#stepCount === MAX_STEPS) this.#record(UNKNOWN, [], scope);
      this.#stepCount++;
      if (this.#stepCount > MAX_STEPS) return [];

      if (command.type === 'AndOr') this.#visitAndOr(command.commands, command.operators, scope);
      else this.#visitAndOr([command], [], scope);
    }
    return this.#calls.slice(firstCallIndex);
  }

  /** Visits pipelines joined by `&&` or `||`. Those after a test or `||` are conditional. */
  #visitAndOr(
    pipelines: readonly Bash.PipelineNode[],
    operators: readonly string[],
    scope: Scope,
  ): void {
    const firstCallIndex = this.#calls.length;
    let followsTest = false;
    for (const [index, pipeline] of pipelines.entries()) {
      const isConditional = followsTest || operators[index - 1] === '||';
      const condition = isConditional ? this.#calls.slice(firstCallIndex) : undefined;
      const commands = pipeline.type === 'Pipeline' ? pipeline.commands : [pipeline];
      for (const command of commands) {
        const previousCallCount = this.#calls.length;
        if (condition === undefined) this.#visitCommand(command, scope);
        else this.#visitConditionalCommand(command, condition, scope);
        const hasAddedCall = this.#calls.length > previousCallCount;
        if (hasAddedCall && isTest(this.#calls.at(-1))) followsTest = true;
      }
    }
  }

  #visitConditionalCommand(command: Bash.CommandNode, condition: Condition, scope: Scope): void {
    // Without a test, only a failure leads here, as in `cd /data || exit`.
    const ignoredJumps = condition.some(isTest) ? [] : ['exit'];
    this.#catchJumps(ignoredJumps, () =>
      visitBranch(scope, () => this.#visitCommand(command, addCondition(scope, condition))),
    );
  }

  #visitCommand(node: Bash.CommandNode | Bash.CompoundList, scope: Scope): void {
    switch (node.type) {
      case 'Command':
        this.#visitSimpleCommand(node, scope);
        break;
      case 'CompoundList':
        this.#visitStatements(node.commands, scope);
        break;
      case 'Function': {
        const { name, body } = node;
        scope.functions.set(name.value, body.type === 'BraceGroup' ? body.body : body);
        break;
      }
      case 'Redirected':
        this.#visitCommand(node.command, scope);
        for (const redirect of node.redirects) this.#visitSubstitutions(redirect, scope);
        break;
      case 'Coproc':
        this.#record(UNKNOWN, [], scope);
        break;
      default:
        if (scope.depth >= MAX_DEPTH) this.#record(UNKNOWN, [], scope);
        else this.#visitCompoundCommand(node, enterBlock(scope));
    }
  }

  #visitSimpleCommand(node: Bash.Command, scope: Scope): void {
    this.#visitSubstitutions(node, scope);
    const assignments = node.prefix.filter((item) => item.type === 'Assignment');
    if (node.name === undefined) {
      for (const assignment of assignments) assignVariable(assignment, scope);
      return;
    }
    if (DECLARATIONS.has(node.name.text)) {
      for (const arg of node.args) declareVariable(node.name.text, arg, scope);
      return;
    }

    const words = [node.name, ...node.args].flatMap((arg) =>
      arg.type === 'Word' ? expandWord(arg, scope) : [arg.text],
    );
    // Assignments before a command apply only to that command.
    const callScope = assignments.length === 0 ? scope : forkScope(scope);
    for (const assignment of assignments) declareVariable('export', assignment, callScope);

    const [program = '', ...args] = words;
    if (VARIABLE_MODIFIERS.has(program)) markUnknown(args.join(' '), scope);
    else this.visitCall(words, callScope);
    if (program === 'shift') scope.args.splice(1, Number(args[0] ?? 1));
  }

  #visitCompoundCommand(node: Bash.CompoundCommand, scope: Scope): void {
    switch (node.type) {
      case 'BraceGroup':
        this.#visitStatements(node.body.commands, scope);
        break;
      case 'Subshell':
        // Its `exit` and `cd` also count for the code after it, which errs towards a warning.
        this.#visitStatements(node.body.commands, forkScope(scope));
        break;
      case 'TestCommand':
        this.#visitSubstitutions(node, scope);
        this.#record('[[', [], scope);
        break;
      case 'ArithmeticCommand':
        if (ARITHMETIC_ASSIGNMENT.test(node.body)) markUnknown(node.body, scope);
        this.#record('test', [], scope);
        break;
      case 'If':
        visitBranch(scope, () => this.#visitIf(node, scope));
        break;
      case 'Case':
        visitBranch(scope, () => this.#visitCase(node, scope));
        break;
      case 'While':
        this.#catchJumps(['break', 'continue'], () =>
          visitBranch(scope, () => this.#visitWhileLoop(node, scope)),
        );
        break;
      case 'For':
      case 'Select':
      case 'ArithmeticFor':
        this.#catchJumps(['break'], () => this.#visitForLoop(node, scope));
        break;
      default:
        unreachable(node, 'Unknown compound command');
    }
  }

  /** The branches share their variables, so each sees the assignments of those before it. */
  #visitIf(node: Bash.If, outerScope: Scope): void {
    let scope = outerScope;
    for (const { clause, then } of [node, ...node.elif]) {
      const condition = this.#visitStatements(clause.commands, scope);
      scope = addCondition(scope, condition);
      this.#visitStatements(then.commands, scope);
    }
    if (node.else) this.#visitStatements(node.else.commands, scope);
  }

  #visitCase({ items }: Bash.Case, scope: Scope): void {
    const itemScope = addCondition(scope, OPAQUE_CONDITION);
    for (const { body } of items) this.#visitStatements(body.commands, itemScope);
  }

  #visitWhileLoop({ clause, body }: Bash.While, scope: Scope): void {
    const condition = this.#visitStatements(clause.commands, scope);
    const firstPath = condition[0]?.path;
    const isEndless = condition.length === 1 && (firstPath === 'true' || firstPath === ':');
    this.#visitStatements(body.commands, isEndless ? scope : addCondition(scope, condition));
  }

  #visitForLoop(loop: ForLoop, scope: Scope): void {
    const variable = findLoopVariable(loop);
    for (const value of listLoopValues(loop, scope)) {
      if (variable !== undefined) scope.values.set(variable, [value]);
      this.#catchJumps(['continue'], () => this.#visitStatements(loop.body.commands, scope));
    }
  }

  #visitSubstitutions(node: Bash.SyntaxNode, scope: Scope): void {
    if (node.type === 'Redirect' && node.target !== undefined && node.operator.includes('>')) {
      this.redirectTargets.push(...expandWord(node.target, scope));
    }
    if (node.type === 'HereDoc') this.#recordQuotedRedirects(node.body.text);

    if (node.type === 'ProcessSubstitution') {
      if (scope.depth >= MAX_DEPTH) this.#record(UNKNOWN, [], scope);
      else this.#visitStatements(node.script?.commands ?? [], enterBlock(forkScope(scope)));
    } else if (node.type === 'CommandExpansion') {
      this.#recordQuotedRedirects(node.text);
      if (!TOPIC_CREATION.test(node.text)) return;
      // Commands in `$(…)` are not evaluated, so the user needs a warning about this topic.
      this.#record(UNKNOWN, [node.text.replace(SUBSTITUTION_PUNCTUATION, ' ')], scope);
    } else {
      forEachChild(node, (child) => this.#visitSubstitutions(child, scope));
    }
  }

  #recordQuotedRedirects(text: string): void {
    for (const [, path = ''] of text.matchAll(QUOTED_REDIRECT)) this.redirectTargets.push(path);
  }

  /** Adds a call to the result, and tracks how a `cd` or a jump affects the calls after it. */
  #record(path: string, args: readonly string[], scope: Scope): void {
    const program = toProgramName(path);
    const jumpConditions = this.#pendingJumps.flatMap((jump) => jump.conditions);
    const conditions = [...scope.conditions, ...jumpConditions];
    this.#calls.push({ program, path, args, exported: collectExports(scope), conditions });
    for (const arg of args) this.#recordQuotedRedirects(arg);

    if (program === 'cd' || program === 'pushd') this.#hasChangedDir = true;
    if (JUMP_KEYWORDS.includes(program)) this.#recordJump(program, args, scope);
  }

  #recordJump(program: string, args: readonly string[], scope: Scope): void {
    const isLoopJump = program === 'break' || program === 'continue';
    const isFailure = !isLoopJump && NONZERO_STATUS.test(args[0] ?? '');
    // The script is assumed to succeed, so it never reaches an `exit 1`.
    if (isFailure) return;
    // At the limit, the pending jumps already mark the next calls as conditional.
    if (this.#pendingJumps.length >= MAX_JUMPS) return;

    // `break 2` leaves more than its own loop, so it counts for the rest of the script.
    const keyword = isLoopJump && args.length > 0 ? 'exit' : program;
    // Unreachable calls are still visited, and must not appear to always run.
    const conditions = scope.conditions.length > 0 ? scope.conditions : [OPAQUE_CONDITION];
    this.#pendingJumps.push({ keyword, conditions });
  }

  /** Visits a script, function or loop. Its jumps with these keywords have no effect beyond it. */
  #catchJumps(keywords: readonly string[], visit: () => void): void {
    const outerJumpCount = this.#pendingJumps.length;
    visit();
    this.#pendingJumps = this.#pendingJumps.filter(
      ({ keyword }, index) => index < outerJumpCount || !keywords.includes(keyword),
    );
  }
}

/** Returns undefined if the file is missing, unreadable, too large or not a shell script. */
function readShellScript(path: string): string | undefined {
  try {
    const stats = statSync(path);
    if (!stats.isFile() || stats.size > MAX_SCRIPT_BYTES) return undefined;

    const text = readFileSync(path, 'utf8').replaceAll('\r\n', '\n');
    const isBinary = text.includes('\0');
    return isBinary || NON_SHELL_SHEBANG.test(text) ? undefined : text;
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error;
    return undefined;
  }
}

function toProgramName(path: string): string {
  return removeDirectory(path).replace(/\.sh$/, '');
}

/** For Redpanda's image, one item can hold the program and its flags, which keep their slashes. */
function removeDirectory(path: string): string {
  const flagsIndex = path.search(FLAG);
  if (flagsIndex < 0) return posix.basename(path);
  return posix.basename(path.slice(0, flagsIndex)) + path.slice(flagsIndex);
}

function isTest(call: Call | undefined): boolean {
  return call !== undefined && TEST_PROGRAMS.has(call.program);
}

function enterBlock(scope: Scope): Scope {
  return { ...scope, depth: scope.depth + 1 };
}

function enterCall(scope: Scope, args: readonly string[]): Scope {
  return { ...enterBlock(scope), args: [...args] };
}

function addCondition(scope: Scope, condition: Condition): Scope {
  return { ...scope, conditions: [...scope.conditions, condition] };
}

function findLoopVariable(loop: ForLoop): string | undefined {
  if (loop.type !== 'ArithmeticFor') return loop.name.value;
  if (loop.initialize?.type !== 'ArithmeticBinary') return undefined;
  const target = loop.initialize.left;
  return target.type === 'ArithmeticWord' ? target.value : undefined;
}

/** A loop without a list of words gets one pass, with an unknown value. */
function listLoopValues(loop: ForLoop, scope: Scope): string[] {
  if (loop.type !== 'For' || loop.wordlist === undefined) return [UNKNOWN];
  return loop.wordlist.flatMap((word) => expandRange(word, scope) ?? expandWord(word, scope));
}
