/**
 * Runs the regular expressions of a schema as Java does. They must never reach `RegExp`: nothing
 * can interrupt V8's compiler, which takes hours for some short patterns and aborts the process for
 * others. re2js has no lookaheads and backreferences, which real schemas use.
 */
import { SchemaError } from '../format';
import { escapedClass } from './pattern-classes';
import { isLineEnd, type Part, parsePattern, type Syntax, withCase } from './pattern-syntax';

/**
 * The limit of one search. A step costs 1, and what the search keeps costs about its size in bytes.
 * So this limits both time and memory. It is enough for an ordinary pattern and a string of 1 MB.
 */
const MAX_COST = 60_000_000;
const COSTS = { state: 200, visit: 50, alternative: 32, captures: 400 };

export class Pattern {
  private syntax: Syntax | undefined;

  constructor(readonly text: string) {}

  /** Throws a SchemaError if the pattern is not valid, or if the search needs too much work. */
  isFoundIn(value: string): boolean {
    try {
      this.syntax ??= parsePattern(this.text);
      return new Search(this.syntax, value).isFound();
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      const shown = this.text.length > 100 ? `${this.text.slice(0, 100)}…` : this.text;
      throw new SchemaError(`The pattern ${shown} cannot be used: ${error.message}.`);
    }
  }
}

/** Match the rest of `part`, of which `count` items or repetitions are done, and then `next`. */
interface State {
  readonly id: number;
  readonly part: Part;
  readonly count: number;
  readonly next: Next;
  /** In the order of preference. They are created on first use, because a count can be huge. */
  successors: Next[] | undefined;
}
/** Undefined stands for a match. */
type Next = State | undefined;

interface Captures {
  /** For each group that a backreference names: where it was opened, its start and its end. */
  readonly offsets: ReadonlyMap<number, readonly [number, number, number]>;
  /** One bit for each state and offset that was tried with these captures. */
  readonly visited: Map<number, number>;
}

interface Position {
  at: number;
  captures: Captures;
}

/** Backtracks, but tries no state twice at one offset. So `(a+)+$` takes linear time. */
class Search {
  #cost = 0;
  #states = 0;

  constructor(
    private readonly syntax: Syntax,
    private readonly text: string,
  ) {}

  isFound(): boolean {
    const start = this.#state(this.syntax.root, undefined);
    const captures = { offsets: new Map(), visited: new Map() };
    for (let at = 0; at <= this.text.length; at += this.#widthAt(at)) {
      if (this.#run(start, { at, captures })) return true;
    }
    return false;
  }

  #spend(cost: number): void {
    this.#cost += cost;
    if (this.#cost > MAX_COST) {
      throw new SchemaError(`it needs too much work for ${this.text.length} characters`);
    }
  }

  #widthAt(at: number): number {
    return (this.text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1;
  }

  #state(part: Part, next: Next, count = 0): State {
    this.#spend(COSTS.state);
    return { id: this.#states++, part, count, next, successors: undefined };
  }

  /** Moves `position` to the end of the first match. With `end`, it must end there. */
  #run(start: Next, position: Position, end?: number): boolean {
    const [states, offsets, captures] = [[start], [position.at], [position.captures]];
    let mostAlternatives = 1;
    while (states.length > 0) {
      const state = states.pop();
      position.at = offsets.pop() ?? 0;
      position.captures = captures.pop() ?? position.captures;
      if (state === undefined) {
        if (end === undefined || end === position.at) return true;
        continue;
      }
      state.successors ??= this.#successorsOf(state);
      const { successors } = state;
      this.#spend(successors.length);
      if (successors.length > 1 && !this.#isFirstVisit(state, position)) continue;
      if (!this.#passes(state, position)) continue;
      for (let index = successors.length - 1; index >= 0; index--) {
        states.push(successors[index]);
        offsets.push(position.at);
        captures.push(position.captures);
      }
      if (states.length <= mostAlternatives) continue;
      this.#spend(COSTS.alternative * (states.length - mostAlternatives));
      mostAlternatives = states.length;
    }
    return false;
  }

  #isFirstVisit({ id }: State, { at, captures: { visited } }: Position): boolean {
    const [key, bit] = [id * (this.text.length + 1) + (at >> 5), 1 << (at & 31)];
    const bits = visited.get(key) ?? 0;
    if (bits === 0) this.#spend(COSTS.visit);
    visited.set(key, bits | bit);
    return (bits & bit) === 0;
  }

  #successorsOf(state: State): Next[] {
    const { part, count, next } = state;
    if (typeof part === 'number') return [next];
    if (part.kind === 'choice') return part.parts.map((option) => this.#state(option, next));
    if (part.kind === 'sequence') {
      return [part.parts.reduceRight((rest: Next, item) => this.#state(item, rest), next)];
    }
    if (part.kind === 'group' && count === 0) {
      return [this.#state(part.body, this.#state(part, next, 1))];
    }
    if (part.kind !== 'repeat' || count === part.max) return [next];
    const isLoop = count >= part.min && part.max === Infinity;
    const body = this.#state(part.body, isLoop ? state : this.#state(part, next, count + 1));
    if (count < part.min) return [body];
    return part.isLazy ? [next, body] : [body, next];
  }

  /** Moves `position` over what the state itself matches. */
  #passes({ part, count }: State, position: Position): boolean {
    if (typeof part === 'number' || part.kind === 'class') {
      const code = this.text.codePointAt(position.at);
      position.at += this.#widthAt(position.at);
      if (typeof part === 'number') return code === part;
      this.#spend(part.size);
      return code !== undefined && part.test(code);
    }
    switch (part.kind) {
      case 'anchor':
        return isAtAnchor(part.name, part.flags, this.text, position.at);
      case 'group':
        if (this.syntax.referenced.has(part.group)) this.#capture(part.group, count > 0, position);
        return true;
      case 'backreference':
        return this.#repeatsGroup(part.group, part.flags, position);
      case 'atomic':
        return this.#runAlone(part.body, position);
      case 'lookahead':
      case 'lookbehind': {
        const { at, captures } = position;
        const isBehind = part.kind === 'lookbehind';
        // A code point can take two offsets.
        const first = isBehind ? Math.max(0, at - 2 * part.maxLength) : at;
        let isFound = false;
        for (let start = at; start >= first && !isFound; start--) {
          Object.assign(position, { at: start, captures });
          isFound = this.#runAlone(part.body, position, isBehind ? at : undefined);
        }
        Object.assign(position, isFound ? { at } : { at, captures });
        return isFound !== part.isNegated;
      }
      default:
        return true;
    }
  }

  readonly #starts = new Map<Part, State>();

  /** Runs a part with its own record of visits, because a visit may have led to a match before. */
  #runAlone(part: Part, position: Position, end?: number): boolean {
    const start = this.#starts.get(part) ?? this.#state(part, undefined);
    this.#starts.set(part, start);
    const outer = position.captures;
    const inner = { offsets: outer.offsets, visited: new Map() };
    this.#spend(COSTS.visit);
    position.captures = inner;
    const isFound = this.#run(start, position, end);
    position.captures =
      position.captures === inner ? outer : { ...position.captures, visited: new Map() };
    return isFound;
  }

  #capture(group: number, isClosing: boolean, position: Position): void {
    const { at, captures } = position;
    const [opened, start, end] = captures.offsets.get(group) ?? [-1, -1, -1];
    // Keeping the same captures ends a loop that matches nothing.
    if (isClosing ? start === opened && end === at : opened === at) return;
    this.#spend(COSTS.captures + COSTS.visit * captures.offsets.size);
    const offsets = new Map(captures.offsets);
    offsets.set(group, isClosing ? [opened, opened, at] : [at, start, end]);
    position.captures = { offsets, visited: new Map() };
  }

  #repeatsGroup(group: number, flags: string, position: Position): boolean {
    const [, start, end] = position.captures.offsets.get(group) ?? [-1, -1, -1];
    for (let at = start; at < end; at++) {
      this.#spend(1);
      const isSame = withCase((code) => code === this.text.charCodeAt(at), flags);
      if (position.at >= this.text.length || !isSame(this.text.charCodeAt(position.at++)))
        return false;
    }
    return start >= 0;
  }
}

/** `name` is `^`, `$`, or the letter of an escape such as `\b`. */
function isAtAnchor(name: string, flags: string, text: string, at: number): boolean {
  if (name === 'b' || name === 'B') {
    const isWord = (code: number) => code >= 0 && escapedClass('w', flags.includes('U'))?.(code);
    const isBoundary = isWord(text.charCodeAt(at - 1)) !== isWord(text.charCodeAt(at));
    return isBoundary === (name === 'b');
  }
  const isMultiline = flags.includes('m');
  if (name === 'z') return at === text.length;
  if (name === 'A' || name === 'G' || (name === '^' && !isMultiline)) return at === 0;
  if (at > 0 && text.startsWith('\r\n', at - 1)) return false;
  if (name === '^') return at < text.length && (at === 0 || isLineEnd(text.charCodeAt(at - 1)));
  if (at === text.length) return true;
  // Unlike in JavaScript, `$` also matches before a line break at the end.
  const isLast = at + (text.startsWith('\r\n', at) ? 2 : 1) === text.length;
  return isLineEnd(text.charCodeAt(at)) && (isLast || (name === '$' && isMultiline));
}
