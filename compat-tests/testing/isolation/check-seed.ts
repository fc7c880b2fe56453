/** Runs the project of one seed in a real test runner, and compares the results with the model. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { run } from '../../support/process';
import { createCopyOf, QUIET_ENV } from '../embed/project';
import { readTestResults, type TestResult } from '../embed/verdicts';
import { ProjectGenerator, type RunnerName } from './generate';
import { type Observation, type Prediction, predict } from './model';
import { writeProject } from './render';
import { RUNNER_ARGS, type Toolchain } from './runners';

/** A project usually takes a few seconds. */
const PROJECT_TIMEOUT_MS = 180_000;

type RecordedObservation = readonly [id: string, found: Observation];

/** Returns a line for each difference. If there is one, it keeps the project and says where. */
export async function checkSeed(
  seed: number,
  runner: RunnerName,
  { name, node, packages }: Toolchain,
): Promise<string[]> {
  const hasAroundHooks = runner === 'Vitest' && name === 'newest';
  const project = new ProjectGenerator(seed, runner, hasAroundHooks).createProject();
  const prediction = predict(project);
  const cwd = await createCopyOf(join(__dirname, 'project'), packages);
  writeProject(cwd, project);

  const args = RUNNER_ARGS[runner];
  const problems: string[] = [];
  try {
    const output = await run(node, args, { cwd, env: QUIET_ENV, timeoutMs: PROJECT_TIMEOUT_MS });
    writeFileSync(join(cwd, 'output.txt'), output.stderr + output.stdout);
    const lines = readLines(join(cwd, 'observations.jsonl'));
    const observations = lines.map((line): RecordedObservation => JSON.parse(line));
    problems.push(...compareObservations(prediction, observations));
    problems.push(...compareVerdicts(prediction, readTestResults(output), observations));
  } catch (error) {
    problems.push(String(error));
  }
  problems.push(...readLines(join(cwd, 'errors.txt')));

  if (problems.length === 0) rmSync(cwd, { recursive: true });
  else problems.push(`The project is kept: cd ${cwd} && ${node} ${args.join(' ')}`);
  return problems;
}

function readLines(path: string): string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split('\n') : [];
}

function* compareObservations(
  prediction: Prediction,
  observations: readonly RecordedObservation[],
): Iterable<string> {
  for (const [id, found] of observations) {
    const expected = prediction.observations.get(id) as Observation;
    for (const field of Object.keys(expected) as (keyof Observation)[]) {
      if (isDeepStrictEqual(found[field], expected[field])) continue;
      const values = [found[field], expected[field]].map((value) => JSON.stringify(value));
      yield `${id} found ${field} ${values.join(' instead of ')}`;
    }
  }
}

function* compareVerdicts(
  prediction: Prediction,
  results: readonly TestResult[],
  observations: readonly RecordedObservation[],
): Iterable<string> {
  for (const [id, expected] of prediction.tests) {
    const verdict = toVerdict(results.find(({ title }) => title === id));
    const isRight =
      expected.verdict === 'blocked' ? verdict !== 'passed' : verdict === expected.verdict;
    const count = observations.filter(([observerId]) => observerId === id).length;
    if (!isRight) yield `${id} should be ${expected.verdict}, but is ${verdict}`;
    else if (count !== expected.observationCount) {
      yield `${id} ran ${count} times instead of ${expected.observationCount}`;
    }
  }
}

function toVerdict(result: TestResult | undefined): string {
  if (result?.status === 'passed') return 'passed';
  // node:test does not report the tests of a skipped suite.
  if (result?.status !== 'failed') return 'skipped';
  const errors = result.failureMessages;
  if (errors.every((error) => error.includes('This failure is planned'))) return 'failed';
  if (errors.every((error) => error.includes('setup that runs only once'))) return 'refused';
  return `broken: ${errors.join('\n')}`;
}
