/**
 * Predicts what each test and setup of a project finds, and each verdict. A test starts clean, and a
 * setup also finds what the setups directly before it have left. Nothing finds the changes of
 * another test or of a teardown. That is the invariant.
 */

import {
  isRefused,
  type Project,
  type Step,
  type Suite,
  type Test,
  type TestFile,
} from './generate';

/** What `observe` in `project/steps.cjs` records. */
export interface Observation {
  /** The values of the messages, sorted. */
  readonly orders: readonly string[];
  readonly invoices: readonly string[];
  /** The partitions of `orders` whose leader is not the preferred one, or in a cluster leads two. */
  readonly movedPartitions: readonly number[];
  readonly hasFault: boolean;
  readonly clockOffsetHours: number;
  readonly topicsOfOtherFiles: readonly string[];
}

/**
 * `failed` is the error of the step `fail`, and `refused` is ottla's error about a setup. A test is
 * `blocked` if a setup has thrown, which some runners report as failed and others as skipped.
 */
export type Verdict = 'passed' | 'failed' | 'skipped' | 'refused' | 'blocked';

export interface Prediction {
  /** By the argument of the step `observe`. */
  readonly observations: Map<string, Observation>;
  /** By the id of the test. */
  readonly tests: Map<string, { readonly verdict: Verdict; readonly observationCount: number }>;
}

const CLEAN_STATE: Observation = {
  orders: [],
  invoices: [],
  movedPartitions: [],
  hasFault: false,
  clockOffsetHours: 0,
  topicsOfOtherFiles: [],
};

export function predict({ files }: Project): Prediction {
  const prediction: Prediction = { observations: new Map(), tests: new Map() };
  const snapshots = new Map<string, Observation>();

  function runSteps(file: TestFile, steps: readonly Step[], start: Observation): Observation {
    let state = start;
    for (const [name, argument] of steps) {
      if (name === 'observe') prediction.observations.set(argument, state);
      if (name === 'snapshot') snapshots.set(argument, { ...state, hasFault: false });
      if (name === 'restore') state = snapshots.get(argument) as Observation;
      if (name === 'reset') state = CLEAN_STATE;
      if (name === 'inject') state = { ...state, hasFault: true };
      if (name === 'advanceTime')
        state = { ...state, clockOffsetHours: state.clockOffsetHours + 1 };
      if (name === 'produce' || name === 'send') {
        const orders = [...state.orders, argument].sort();
        state = { ...state, orders, invoices: file.hasService ? orders : [] };
      }
    }
    return state;
  }

  function visitSuite(
    file: TestFile,
    suite: Suite,
    outerSuites: readonly Suite[],
    start: Observation,
  ): void {
    const suites = [...outerSuites, suite];
    let state = runSteps(file, suite.setups.flat(), start);
    for (const child of suite.children) {
      if (child.type === 'suite') visitSuite(file, child, suites, state);
      else visitTest(file, child, suites);
      if (!isSkipped(child)) state = CLEAN_STATE;
    }
  }

  function visitTest(file: TestFile, test: Test, suites: readonly Suite[]): void {
    runSteps(file, [...suites.flatMap(({ beforeEach }) => beforeEach), ...test.steps], CLEAN_STATE);
    const [verdict, attempts] = predictVerdict(test, suites, file.retries);
    const observationCount = hasStep(test.steps, 'observe') ? attempts : 0;
    prediction.tests.set(test.id, { verdict, observationCount });
  }

  for (const file of files) visitSuite(file, file.suite, [], CLEAN_STATE);
  return prediction;
}

/** Jest and Vitest run no hook of a suite whose tests are all skipped. */
function isSkipped(node: Suite | Test): boolean {
  if (node.type === 'test') return node.skip === 'yes';
  return node.isSkipped || node.children.every(isSkipped);
}

function predictVerdict(
  test: Test,
  suites: readonly Suite[],
  retries: number,
): [Verdict, attempts: number] {
  if (suites.some(({ setups }) => hasStep(setups.flat(), 'fail'))) return ['blocked', 0];
  const setups = suites.map((suite) => suite.setups).filter((hooks) => hooks.length > 0);
  // The check of an outer setup throws in a hook before the inner setup.
  if (setups.slice(0, -1).some(isRefused)) return ['blocked', 0];
  if (test.skip === 'yes' || suites.some((suite) => suite.isSkipped)) return ['skipped', 0];
  if (setups.some(isRefused)) return ['refused', 0];

  if (test.skip === 'itself') return ['skipped', 1];
  if (hasStep(test.steps, 'fail')) return ['failed', 1 + retries];
  if (hasStep(test.steps, 'failOnce')) return retries > 0 ? ['passed', 2] : ['failed', 1];
  return ['passed', 1];
}

function hasStep(steps: readonly Step[], wantedName: Step[0]): boolean {
  return steps.some(([name]) => name === wantedName);
}
