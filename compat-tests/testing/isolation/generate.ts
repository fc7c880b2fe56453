/** Generates a test project from a seed, as data. `render.ts` turns it into files. */
import { seededRandom } from '../../../test/support/seeded-random';

export type RunnerName = 'Jest' | 'Vitest' | 'node:test';

/** A function of `project/steps.cjs` with its argument. */
export type Step =
  | readonly ['produce' | 'send', value: string]
  | readonly ['observe' | 'snapshot' | 'restore' | 'failOnce', id: string]
  | readonly ['kill' | 'pause', node: number]
  | readonly ['moveLeader', partition: number]
  | readonly ['reset' | 'inject' | 'advanceTime' | 'createTopic' | 'fail']
  | readonly ['waitForLeaders' | 'endOutage'];

export interface Test {
  readonly type: 'test';
  readonly id: string;
  /** With `itself`, the test skips itself after its steps. */
  readonly skip: 'no' | 'yes' | 'itself';
  readonly steps: readonly Step[];
}

/** A `describe` block or a whole file. A hook without steps does not exist. */
export interface Suite {
  readonly type: 'suite';
  readonly id: string;
  readonly isSkipped: boolean;
  /** The first setup is an `aroundAll`. In a file's own suite, `beforeEach` is an `aroundEach`. */
  readonly usesAroundHooks: boolean;
  /** The steps of each `beforeAll`. */
  readonly setups: readonly (readonly Step[])[];
  readonly beforeEach: readonly Step[];
  readonly afterEach: readonly Step[];
  readonly afterAll: readonly Step[];
  readonly children: readonly (Suite | Test)[];
}

export interface TestFile {
  readonly name: string;
  /** Whether a consumer copies `orders` to `invoices` during the whole file. */
  readonly hasService: boolean;
  readonly retries: number;
  readonly suite: Suite;
}

export interface Project {
  readonly runner: RunnerName;
  readonly nodes: number;
  readonly files: readonly TestFile[];
}

export const PARTITIONS = 3;
const MAX_DEPTH = 3;

export class ProjectGenerator {
  readonly #random: (bound: number) => number;
  readonly #nodes: number;
  /** Its projects avoid what docs/reference/node.md lists as the limits of node:test. */
  readonly #isNodeTest: boolean;
  #idCount = 0;

  constructor(
    seed: number,
    private readonly runner: RunnerName,
    private readonly hasAroundHooks: boolean,
  ) {
    this.#random = seededRandom(`${runner} ${seed}`);
    // Clusters are slow, but any three consecutive seeds should have one.
    this.#nodes = seed % 3 === 0 ? 3 : 1;
    this.#isNodeTest = runner === 'node:test';
  }

  createProject(): Project {
    const files = this.#repeat(2, 4, () => ({
      name: this.#createId('file'),
      hasService: this.#isOneIn(3),
      retries: this.#isNodeTest ? 0 : this.#random(2),
      // A file without setups cannot overwrite what the broker remembers of earlier setups.
      suite: this.#createSuite(0, [], !this.#isOneIn(3)),
    }));
    return { runner: this.runner, nodes: this.#nodes, files };
  }

  #createSuite(depth: number, outerSnapshots: readonly string[], allowsSetups: boolean): Suite {
    const id = this.#createId('suite');
    const hasSetups = allowsSetups && !this.#isOneIn(4);
    const setups = hasSetups ? this.#createSetups(id, depth, outerSnapshots) : [];
    const hasSnapshot = setups.flat().some(([name]) => name === 'snapshot');
    const snapshots = hasSnapshot ? [...outerSnapshots, id] : outerSnapshots;

    const children = this.#repeat(depth === 0 ? 2 : 1, 3, () =>
      depth < MAX_DEPTH && this.#isOneIn(2 + depth)
        ? this.#createSuite(depth + 1, snapshots, allowsSetups)
        : this.#createTest(snapshots),
    );
    // In node:test, only the next test tells ottla to which suite a setup belongs.
    const hidesRefusal = this.#isNodeTest && isRefused(setups);
    // An inner setup that follows at once would find the outage, but its steps need all nodes.
    if (hidesRefusal || hasOutage(setups)) children.unshift(this.#createUnitTest());

    const beforeEach: Step[] = hasSnapshot ? [['restore', id]] : [];
    if (this.#isOneIn(3)) beforeEach.push(...this.#createChanges());

    return {
      type: 'suite',
      id,
      isSkipped: depth > 0 && this.#isOneIn(15),
      usesAroundHooks: this.hasAroundHooks && this.#isOneIn(2),
      setups,
      beforeEach,
      afterEach: this.#isOneIn(5) ? [['endOutage'], ...this.#createChanges()] : [],
      afterAll: this.#isOneIn(3) ? [['endOutage'], ...this.#createAfterAll()] : [],
      children,
    };
  }

  #createSetups(id: string, depth: number, snapshots: readonly string[]): Step[][] {
    const start: Step[] = this.#isNodeTest && depth > 0 ? [['reset']] : [];
    start.push(['observe', `${id} start`], ...this.#maybeRestore(snapshots));
    start.push(...this.#createChanges());

    const end: Step[] = [['observe', `${id} end`]];
    // A refused file tests little else.
    if (this.#isOneIn(depth === 0 ? 10 : 4)) end.push(['produce', this.#createId('value')]);
    else if (this.#isOneIn(4)) end.push(['reset']);
    else end.push(['snapshot', id]);
    end.push(...this.#maybeCreateOutage());
    if (depth > 0 && !isRefused([end]) && this.#isOneIn(10)) end.push(['fail']);

    // node:test starts each `before` of a file at once, without waiting for the previous one.
    const canSplit = depth > 0 || !this.#isNodeTest;
    return canSplit && this.#isOneIn(2) ? [start, end] : [[...start, ...end]];
  }

  #createAfterAll(): Step[] {
    const steps = [...this.#createChanges(), ...this.#maybeCreateOutage()];
    // In node:test, ottla would take these messages for those of the next suite's setup.
    return steps.filter(([name]) => !this.#isNodeTest || name !== 'produce');
  }

  #createTest(snapshots: readonly string[]): Test {
    if (this.#isOneIn(10)) return this.#createUnitTest();
    const id = this.#createId('test');
    const steps: Step[] = [['observe', id], ...this.#maybeRestore(snapshots)];
    steps.push(...this.#createChanges(), ...this.#maybeCreateOutage());

    let skip: Test['skip'] = 'no';
    if (this.#isOneIn(12)) skip = 'yes';
    else if (this.#isOneIn(10) && this.runner !== 'Jest') skip = 'itself';
    else if (this.#isOneIn(8)) steps.push(['fail']);
    else if (this.#isOneIn(6)) steps.push(['failOnce', id]);
    return { type: 'test', id, skip, steps };
  }

  #createUnitTest(): Test {
    return { type: 'test', id: this.#createId('test'), skip: 'no', steps: [] };
  }

  #createChanges(): Step[] {
    return this.#repeat(1, 3, () => {
      const value = this.#createId('value');
      return this.#pick<Step>([
        ['produce', value],
        ['produce', value],
        ['send', value],
        ['inject'],
        ['advanceTime'],
        ['createTopic'],
      ]);
    });
  }

  /** An outage ends its test or hook, because the model cannot know the leaders after it. */
  #maybeCreateOutage(): Step[] {
    if (!this.#isOneIn(4)) return [];
    const node = 1 + this.#random(this.#nodes);
    const failover: Step[] = this.#nodes > 1 ? [['waitForLeaders']] : [];
    return this.#pick<Step[]>([
      [['kill', node]],
      [['kill', node], ...failover],
      [['pause', node]],
      [['moveLeader', this.#random(PARTITIONS)]],
    ]);
  }

  #maybeRestore(snapshots: readonly string[]): Step[] {
    return snapshots.length > 0 && this.#isOneIn(3) ? [['restore', this.#pick(snapshots)]] : [];
  }

  #createId(prefix: string): string {
    return `${prefix}-${++this.#idCount}`;
  }

  #isOneIn(count: number): boolean {
    return this.#random(count) === 0;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random(items.length)] as Item;
  }

  #repeat<Item>(min: number, max: number, create: () => Item): Item[] {
    return Array.from({ length: min + this.#random(max - min + 1) }, create);
  }
}

function hasOutage(setups: Suite['setups']): boolean {
  return setups.flat().some(([name]) => ['kill', 'pause', 'moveLeader'].includes(name));
}

/** Whether the setups leave messages of `produce()`, for which ottla fails the suite's tests. */
export function isRefused(setups: Suite['setups']): boolean {
  const names = setups.flat().map(([name]) => name);
  const lastName = names.reverse().find((name) => ['produce', 'snapshot', 'reset'].includes(name));
  return lastName === 'produce';
}
