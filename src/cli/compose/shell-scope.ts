/**
 * Tracks the variables of a shell script while `shell.ts` evaluates it: applies assignments and
 * declarations, and expands words with the current values.
 */
import type * as Bash from 'unbash' with { 'resolution-mode': 'import' };
import { expandToFields, expandToString, type Lookup, UNKNOWN } from './shell-words';

// The types of this ES module need `resolution-mode`, which only a type import can have.
const { parse }: typeof Bash = require('unbash');

/** The variables that are visible at one point of a script. */
export interface VariableScope {
  /** The values by name. Only an array has several. */
  readonly values: Map<string, readonly string[]>;
  readonly exportedNames: Set<string>;
  /** The outer values of the current function's `local` variables, undefined if they were unset. */
  readonly shadowedValues: Map<string, readonly string[] | undefined>;
  /** `$0`, `$1` and so on. `shift` changes them in place. */
  readonly args: string[];
}

/** Longer values become UNKNOWN, so that a loop that doubles one cannot exhaust the memory. */
const MAX_VALUE_LENGTH = 256 * 1024;
/** Matches the names of variables, but not options such as `-r`. */
const VARIABLE_NAME = /(?<![\w-])[A-Za-z_]\w*/g;
/** Matches `{1..3}`. */
const BRACE_RANGE = /^\{(\d+)\.\.(\d+)\}$/;
/** Captures a `seq` with one or two arguments from `$(…)` or backticks. */
const SEQ_SUBSTITUTION = /^(?:\$\(|`)(seq \S+(?: \S+)?)[)`]$/;
/** Matches 0 to 999, which keeps loops short. Padding with zeros is not supported. */
const RANGE_BOUND = /^(0|[1-9]\d{0,2})$/;

/** Copies the values, exports and arguments for a child process. All other fields stay shared. */
export function forkScope<Scope extends VariableScope>(scope: Scope): Scope {
  return {
    ...scope,
    values: new Map(scope.values),
    exportedNames: new Set(scope.exportedNames),
    args: [...scope.args],
  };
}

/** Applies `a=x`, `a+=x`, `a=(x y)` or `a+=(x y)`. After `a[i]=x`, the array is unknown. */
export function assignVariable(assignment: Bash.Assignment, scope: VariableScope): void {
  scope.values.set(assignment.name, evaluateAssignment(assignment, scope));
}

/** Applies one argument of `export`, `local`, `declare` or `readonly`. */
export function declareVariable(
  keyword: string,
  arg: Bash.CommandArgument,
  scope: VariableScope,
): void {
  const name = arg.type === 'Word' ? arg.text : arg.name;
  if (keyword === 'local' && !scope.shadowedValues.has(name)) {
    scope.shadowedValues.set(name, scope.values.get(name));
  }
  if (arg.type === 'Assignment') assignVariable(arg, scope);
  if (keyword === 'export') scope.exportedNames.add(name);
}

/** Undoes the `local` declarations of a function that has returned. */
export function restoreShadowedValues({ shadowedValues, values }: VariableScope): void {
  for (const [name, value] of shadowedValues) {
    if (value === undefined) values.delete(name);
    else values.set(name, value);
  }
}

/** Marks each variable that the text mentions as unknown. */
export function markUnknown(text: string, { values }: VariableScope): void {
  for (const [name] of text.matchAll(VARIABLE_NAME)) values.set(name, [UNKNOWN]);
}

/** Visits code that may or may not run. Each variable that it assigns is unknown afterwards. */
export function visitBranch({ values }: VariableScope, visit: () => void): void {
  const previousValues = new Map(values);
  visit();
  for (const [name, value] of values) {
    // Each assignment stores a new array, so comparing identities finds it.
    if (previousValues.get(name) !== value) values.set(name, [UNKNOWN]);
  }
}

/** Returns the variables that the script has exported so far. */
export function collectExports({ exportedNames, values }: VariableScope): Record<string, string> {
  return Object.fromEntries(
    [...exportedNames].map((name) => [name, values.get(name)?.[0] ?? UNKNOWN]),
  );
}

/** Expands a word to the arguments that a program would receive. */
export function expandWord(word: Bash.Word, scope: VariableScope): string[] {
  const fields = expandToFields(word, createLookup(scope));
  return fields.join('').length > MAX_VALUE_LENGTH ? [UNKNOWN] : fields;
}

/**
 * Returns the numbers of `{1..3}`, `$(seq 3)` or `$(seq 1 $N)`. Returns undefined for other words,
 * and for a range that descends or has a bound that does not match RANGE_BOUND.
 */
export function expandRange({ text }: Bash.Word, scope: VariableScope): string[] | undefined {
  const bounds = BRACE_RANGE.exec(text)?.slice(1) ?? expandSeqArguments(text, scope);
  // With one argument, `seq` starts at 1.
  const [first = '', last = ''] = bounds.length === 1 ? ['1', ...bounds] : bounds;
  if (!RANGE_BOUND.test(first) || !RANGE_BOUND.test(last)) return undefined;

  const length = Number(last) - Number(first) + 1;
  if (length < 1) return undefined;
  return Array.from({ length }, (_item, index) => String(Number(first) + index));
}

function expandSeqArguments(text: string, scope: VariableScope): string[] {
  const source = SEQ_SUBSTITUTION.exec(text)?.[1];
  if (source === undefined) return [];
  const command = parse(source).commands[0]?.command;
  if (command?.type !== 'Command') return [];

  const words = command.args.filter((arg) => arg.type === 'Word');
  return words.map((word) => expandWord(word, scope).join(' '));
}

function evaluateAssignment(assignment: Bash.Assignment, scope: VariableScope): string[] {
  const { name, value, append, index } = assignment;
  if (index !== undefined) return [UNKNOWN];

  const previousValues = scope.values.get(name) ?? [];
  if (value.type === 'ArrayValue') {
    const items = value.elements.flatMap((word) => expandWord(word, scope));
    return append ? [...previousValues, ...items] : items;
  }

  const text = limitLength(expandToString(value, createLookup(scope)));
  if (!append) return [text];
  const prefix = previousValues[0] ?? UNKNOWN;
  return [limitLength(prefix + text)];
}

function limitLength(text: string): string {
  return text.length > MAX_VALUE_LENGTH ? UNKNOWN : text;
}

function createLookup({ values, args }: VariableScope): Lookup {
  return (name) => {
    if (name === '@' || name === '*') return args.slice(1);
    const isPositional = /^\d+$/.test(name);
    return isPositional ? args.slice(Number(name), Number(name) + 1) : values.get(name);
  };
}
