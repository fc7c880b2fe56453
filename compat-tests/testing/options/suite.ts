/** Each option of a test broker takes effect, or is refused, at each entry point. */
import { deepEqual } from 'node:assert/strict';
import { OPTIONS } from '../../../src/testing/options/table';
import { missingPython } from '../../distribution/packages/python';
import type { Case } from '../../distribution/packages/support';
import type { OwnBrokersSuite } from '../../support/suite';
import { BATCHES, EXCLUSIVE, SHARED, stopExternalRegistry } from './cases';
import * as checks from './checks';
import { selectCases, WORKERS } from './checks';
import { type EntryPoint, hasOption } from './entry-point';
import { JAVA_ENTRY_POINTS, mavenForks, missingJava } from './java';
import { exec, library, NODE_ENTRY_POINTS, startTest } from './node';
import { PYTHON_ENTRY_POINTS } from './python';

const CASES = BATCHES.flat();
const UNKNOWN = { option: 'noSuchOption', value: 1 };
/** The tests that also run without `--all`. */
const SHORT_TESTS = /^ottla start --test, 1 worker: applies (topics|users)|^Jest, 1 worker: merges/;
/** They are one matrix, because a sample has no time to build both the wheel and the jar. */
const OTHER_LANGUAGES = 'Python and Java';

const completeness: Case = {
  name: 'each option of the table has one case',
  run: async () =>
    deepEqual(CASES.map(({ option }) => option).sort(), OPTIONS.map(({ name }) => name).sort()),
};

function listEffectTests(entryPoint: EntryPoint): Case[] {
  return BATCHES.flatMap((batch) => {
    const cases = selectCases(entryPoint, batch);
    if (cases.length === 0) return [];
    const workerCounts = batch === EXCLUSIVE ? [1] : [1, WORKERS];
    return workerCounts.map((workers) => checks.testEffects({ entryPoint, workers }, cases));
  });
}

function listRefusalTests(entryPoint: EntryPoint): Case[] {
  const refused = [...CASES, UNKNOWN].filter(({ option }) => !hasOption(entryPoint, option));
  // Without a runner, four workers would only repeat the same process.
  const workerCounts = entryPoint.kind === 'runner' ? [1, WORKERS] : [1];
  return workerCounts.flatMap((workers) =>
    refused.map((optionCase) => checks.testRefusal({ entryPoint, workers }, optionCase)),
  );
}

/** A runner advises one worker or `shared`, and both must work. */
function listCollisionTests(entryPoint: EntryPoint, batch = EXCLUSIVE): Case[] {
  const cases = selectCases(entryPoint, batch);
  const mode = { entryPoint, workers: WORKERS };
  const tests = cases.map((optionCase) => checks.testCollision(entryPoint, optionCase));
  if (entryPoint.kind !== 'runner') return tests;
  tests.push(checks.testEffects({ ...mode, isSerial: true }, cases));
  if (hasOption(entryPoint, 'shared')) tests.push(checks.testEffects(mode, [...cases, SHARED]));
  return tests;
}

function listExecTests(entryPoint: EntryPoint): Case[] {
  const single = { entryPoint, workers: 1 };
  const parallel = { entryPoint, workers: WORKERS };
  if (entryPoint === exec) return [checks.testInheritance(parallel)];
  if (entryPoint.kind !== 'runner') return [checks.testIndependence(entryPoint)];
  const tests = [single, parallel].flatMap((mode) => [
    checks.testInheritance(mode),
    checks.testMerge(mode),
  ]);
  if (!hasOption(entryPoint, 'shared')) return tests;
  return [
    ...tests,
    checks.testExecBroker(single, { shared: true, resetBeforeEach: false }),
    checks.testExecBroker(parallel, { shared: true }),
  ];
}

/** One entry point is enough for an option, unless each runner implements it. */
function listProbeTests(entryPoint: EntryPoint): Case[] {
  return selectCases(entryPoint, CASES)
    .filter(({ option }) => {
      const cheapest = [startTest, library].find((candidate) => hasOption(candidate, option));
      return cheapest === undefined || cheapest === entryPoint;
    })
    .map((optionCase) => checks.testProbe(entryPoint, optionCase));
}

function listResetTests(entryPoint: EntryPoint): Case[] {
  if (entryPoint.kind !== 'runner') return [];
  return [checks.testResetWithDataDir(entryPoint), checks.testResetWithDataDir(entryPoint, true)];
}

const listTests = (entryPoint: EntryPoint): Case[] => [
  ...listEffectTests(entryPoint),
  ...listRefusalTests(entryPoint),
  ...listCollisionTests(entryPoint),
  ...listExecTests(entryPoint),
  ...listResetTests(entryPoint),
  ...listProbeTests(entryPoint),
];

/** A sample runs one long test of each matrix. */
const toMatrix = (name: string, tests: readonly Case[]): Case[] =>
  tests.map((test) => ({
    ...test,
    isLong: !SHORT_TESTS.test(test.name),
    matrix: `the options of ${name}`,
  }));

const fixedPort = EXCLUSIVE.filter(({ option }) => option === 'port');

export const suites: readonly OwnBrokersSuite[] = [
  {
    missing: async () => undefined,
    cases: [
      completeness,
      ...NODE_ENTRY_POINTS.flatMap((entryPoint) =>
        toMatrix(entryPoint.name, listTests(entryPoint)),
      ),
    ],
  },
  {
    missing: missingPython,
    cases: toMatrix(OTHER_LANGUAGES, PYTHON_ENTRY_POINTS.flatMap(listTests)),
  },
  {
    missing: missingJava,
    cases: toMatrix(OTHER_LANGUAGES, [
      ...JAVA_ENTRY_POINTS.flatMap(listTests),
      ...listCollisionTests(mavenForks, fixedPort),
      checks.testInheritance({ entryPoint: mavenForks, workers: WORKERS }),
    ]),
  },
].map((part) => ({ ...part, name: 'options', broker: 'own', end: stopExternalRegistry }));
