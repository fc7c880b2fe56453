/** No test runner may hide a failure. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import * as kafkajs from '../../compat-tests/clients/kafkajs/results';
import * as librdkafka from '../../compat-tests/clients/librdkafka/build';
import { waitForPort } from '../../compat-tests/support/apache-kafka';
import { neededSettings } from '../../compat-tests/support/docs';
import { freePort, freePorts, reserve } from '../../compat-tests/support/free-port';
import { watchForCrash } from '../../compat-tests/support/ottla';
import { Server } from '../../compat-tests/support/process';
import { runSuites } from '../../compat-tests/support/runner';
import type { AnySuite, Counts, OwnBrokersSuite } from '../../compat-tests/support/suite';
import { TEST_TIMEOUT_MS } from '../../compat-tests/support/timeout';
import { until, untilNoError } from '../../compat-tests/support/until';
import { ROOT } from '../support/root';
import { skipOnWindows } from '../support/skip';

const counts = (passed: number, failed: number, skipped: number) => ({ passed, failed, skipped });
const nothing = async () => undefined;
const broken = () => Promise.reject(new Error('it broke'));

describe('npm run compat', () => {
  const suite = (name: string, more: Partial<OwnBrokersSuite> = {}): OwnBrokersSuite => ({
    name,
    broker: 'own',
    missing: nothing,
    cases: [{ name: `test of ${name}`, run: nothing }],
    ...more,
  });
  const good = suite('good');
  const unavailable = suite('other', { missing: async () => 'a tool is missing' });
  const ofClient = (runTests: () => Promise<Counts>) => ({ name: 'c', missing: nothing, runTests });

  async function run(
    suites: readonly AnySuite[],
    areNamed: boolean,
    only?: string,
    {
      includesLong = false,
      onlyPrepares = false,
      requiresAllTools = false,
      sampleSeed = undefined as string | undefined,
    } = {},
  ) {
    const lines: string[] = [];
    const options = {
      checkout: undefined,
      onlyPrepares,
      only,
      usesOauth: false,
      rounds: 1,
      writesDocs: false,
      isReference: false,
      runs: undefined,
      seed: 1,
      sampleSeed,
      includesLong,
    };
    const command = { suites, areNamed, requiresAllTools, options };
    const total = await runSuites(command, (line) => lines.push(line));
    return { ...total, output: lines.join('\n') };
  }

  test('skips a suite that is not available only if it was not named', async () => {
    const output = expect.stringContaining('a tool is missing');
    expect(await run([good, unavailable], false)).toEqual({ ...counts(1, 0, 1), output });
    expect(await run([good, unavailable], true)).toEqual({ ...counts(1, 1, 0), output });
    const part = { ...unavailable, name: good.name };
    expect(await run([good, part], true)).toEqual({ ...counts(1, 1, 0), output });
  });

  test('skips neither a suite nor a part of one if all tools are required', async () => {
    const part = { ...unavailable, name: good.name };
    const result = await run([good, part, unavailable], false, '', { requiresAllTools: true });
    const output = expect.stringContaining('FAILED because a tool is missing');
    expect(result).toEqual({ ...counts(1, 2, 0), output });
  });

  test('fails if no test matches, or none of a named suite', async () => {
    const empty = ofClient(async () => counts(0, 0, 0));
    expect(await run([good, empty], false, 'typo')).toMatchObject(counts(0, 1, 0));
    expect(await run([good, empty, suite('b')], true, 'good')).toMatchObject(counts(1, 2, 0));
    expect(await run([good, empty, suite('b')], false, 'good')).toMatchObject(counts(1, 0, 0));
  });

  test('counts nothing if only a known failure matches', async () => {
    const known = ofClient(async () => ({ ...counts(0, 0, 0), uncounted: 1 }));
    expect(await run([known], true)).toMatchObject(counts(0, 0, 0));
  });

  test('fails a test that hangs, and runs the next one', async () => {
    const cases = [
      { name: 'it hangs', run: () => new Promise<void>(() => undefined) },
      { name: 'it passes', run: nothing },
    ];
    jest.useFakeTimers();
    try {
      const result = run([suite('node', { cases })], false);
      await jest.advanceTimersByTimeAsync(TEST_TIMEOUT_MS);
      const output = expect.stringContaining('FAILED it hangs\nThe test timed out');
      expect(await result).toEqual({ ...counts(1, 1, 0), output });
    } finally {
      jest.useRealTimers();
    }
  });

  test('prints one duration for each name of a suite', async () => {
    const { output } = await run([good, unavailable, good], false);
    expect(output.match(/^\w+(?=: took \d+ s$)/gm)).toEqual(['good', 'other']);
  });

  test('leaves out long tests unless they are wanted, and says so', async () => {
    const cases = [false, true].map((isLong) => ({ name: 'a test', isLong, run: nothing }));
    const suites = [suite('node', { cases })];
    const output = expect.stringContaining('1 long tests');
    expect(await run(suites, false)).toEqual({ ...counts(1, 0, 0), output });
    expect(await run(suites, false, '', { includesLong: true })).toMatchObject(counts(2, 0, 0));
  });

  describe('with a matrix that spans several parts of a suite', () => {
    const parts = [
      { name: 'short', matrix: 'versions' },
      { name: 'other', isLong: true },
      ...['a', 'b', 'c'].map((name) => ({ name, isLong: true, matrix: 'versions' })),
    ].map((one) => suite('node', { cases: [{ ...one, run: nothing }] }));
    const testsOf = async (sampleSeed?: string) => {
      const { output } = await run(parts, false, '', { includesLong: true, sampleSeed });
      return output.match(/\w+(?= \(\d+ ms)/g)?.join(' ');
    };

    test('runs all variants by default', async () => {
      expect(await testsOf()).toBe('short other a b c');
    });

    test('runs one long variant in a sample, and the seed alone decides which', async () => {
      const seeds = Array.from({ length: 20 }, (_, seed) => `${seed}`);
      const runs = await Promise.all(seeds.map(testsOf));
      expect(new Set(runs)).toEqual(new Set(['short other a', 'short other b', 'short other c']));
      expect(await Promise.all(seeds.map(testsOf))).toEqual(runs);
    });
  });

  test('can prepare suites without running them, and then fails only if a build does', async () => {
    const suites = [good, unavailable, suite('bad', { missing: broken })];
    expect(await run(suites, false, '', { onlyPrepares: true })).toMatchObject(counts(0, 1, 0));
  });

  test('runs no other suite after an interrupt', async () => {
    const interrupted = ofClient(async () => ({ ...counts(3, 1, 5), isInterrupted: true }));
    expect(await run([interrupted, good], true)).toMatchObject(counts(3, 1, 5));
  });

  test.each([
    ['its preparation', suite('bad', { missing: broken })],
    ['a test', suite('bad', { cases: [{ name: 'test', run: broken }] })],
    ["the client's runner", ofClient(broken)],
  ])('counts a failure and continues if %s throws', async (_, bad) => {
    const output = expect.stringContaining('it broke');
    expect(await run([bad, good], false)).toEqual({ ...counts(1, 1, 0), output });
  });

  test.each([
    ['process.exit(70)', counts(0, 1, 0)],
    ['process.exit(0)', counts(1, 0, 0)],
    ['process.kill(process.pid, "SIGKILL")', counts(1, 0, 0)],
  ])('fails a test only if a node crashes meanwhile: %s', async (code, expected) => {
    const body = () => watchForCrash(new Server(process.execPath, ['-e', code])).ended;
    const cases = [{ name: 'test', run: body }];
    expect(await run([suite('s', { cases })], true)).toMatchObject(expected);
  });
});

describe("kafkajs's tests", () => {
  const file = 'src/a.spec.js';
  const expectedAs = (word: string) =>
    kafkajs.parseExpected(`head\n${word}\t\t${file}\ttest\tthe reason`, 'normal');

  function judged(word: string, status: string | undefined, ofFile = 'passed') {
    const assertionResults = status ? [{ fullName: 'test', status, failureMessages: null }] : [];
    const testResults = [{ name: `/k/${file}`, status: ofFile, message: '', assertionResults }];
    return kafkajs.judge(kafkajs.resultsOf({ testResults }, '/k'), expectedAs(word));
  }

  test('a known failure is reported with its reason, and is in none of the counts', () => {
    const tests = judged('known failure', 'failed', 'failed');
    expect(kafkajs.countsOf(tests)).toEqual({ ...counts(0, 0, 0), knownFailures: 1 });
    expect(kafkajs.reportOf(tests)).toMatch(/known failure of kafkajs itself.*test\nthe reason/);
  });

  test.each([
    ['passed', 'passed', 'passed'],
    ['slow', 'passed', 'passed'],
    ['known failure', 'passed', 'passed'],
    ['skipped', 'pending', 'skipped'],
    ['passed', 'failed', 'failed'],
    ['slow', 'failed', 'failed'],
    ['skipped', 'failed', 'failed'],
    ['failed', 'failed', 'failed'],
    ['', 'failed', 'failed'],
    ['passed', 'pending', 'failed'],
    ['known failure', 'pending', 'failed'],
    ['passed', undefined, 'failed'],
    ['skipped', undefined, 'failed'],
  ])(
    "a test that is listed as '%s' and has the status %s counts as %s",
    (word, status, verdict) => {
      expect(judged(word, status)).toMatchObject([{ verdict }]);
    },
  );

  test('a file that fails outside its tests is a failure', () => {
    expect(kafkajs.countsOf(judged('passed', 'passed', 'failed'))).toMatchObject(counts(1, 1, 0));
  });

  test('the only known failure needs no broker, and the tests need the defaults of 2.4', () => {
    const list = readFileSync(join(ROOT, 'compat-tests/clients/kafkajs/expected.tsv'), 'utf8');
    const known = kafkajs.parseExpected(list, 'normal').filter(({ reason }) => reason !== '');
    expect(known).toMatchObject([
      { expected: 'known failure', name: expect.stringMatching(/with gzip$/) },
    ]);
    const settings = neededSettings(join(ROOT, 'compat-tests/clients/kafkajs/cluster.properties'));
    expect(settings).toContain('ottla.compatibility.level=2.4');
  });
});

describe("librdkafka's tests", () => {
  const countsOf = (state: string, exitCode: number | null) => {
    const stdout = `| 0001_a |  PASSED |  1.0s |\n| 0002_b |  ${state} |  1.0s |\n`;
    const finished = { stdout, stderr: '', exitCode };
    return librdkafka.countsOf(librdkafka.resultsOf(['0001', '0002'], finished));
  };

  test('a test that fails or skips itself is a failure', () => {
    expect(countsOf('PASSED', 0)).toEqual(counts(2, 0, 0));
    expect(countsOf('FAILED', 1)).toEqual(counts(1, 1, 0));
    expect(countsOf('SKIPPED', 0)).toEqual(counts(1, 1, 0));
  });

  test('a test that does not start, or a crash of the runner, is a failure', () => {
    expect(() => countsOf('DNS', 0)).toThrow('0002 did not run');
    expect(() => countsOf('PASSED', null)).toThrow('failed outside its tests');
  });
});

describe('waiting for a condition', () => {
  const AT_ONCE = { intervalMs: 0 };

  test('until returns the first result other than undefined and false', async () => {
    const results = [undefined, false, 0, 1];
    expect(await until(() => results.shift(), AT_ONCE)).toBe(0);
  });

  test('until ends with the error of an attempt, or with the message for its timeout', async () => {
    await expect(until(broken)).rejects.toThrow('it broke');
    const options = { timeoutMs: 0, describeTimeout: async () => 'too late' };
    await expect(until(() => false, options)).rejects.toThrow('too late');
  });

  test('untilNoError repeats an action that throws, and accepts any result', async () => {
    const action = jest.fn().mockImplementationOnce(broken).mockReturnValue(false);
    expect(await untilNoError(action, AT_ONCE)).toBe(false);
  });

  test('untilNoError ends with the error of the action after its timeout', async () => {
    await expect(untilNoError(broken, { timeoutMs: 0 })).rejects.toThrow('it broke');
  });
});

describe('waiting for a port', () => {
  test.each([
    ['exits', 'process.exit(1)'],
    ['is killed', "process.kill(process.pid, 'SIGKILL')"],
  ])('fails if the server %s', async (_name, script) => {
    const server = new Server(process.execPath, ['-e', script]);
    await expect(waitForPort(await freePort(), server)).rejects.toThrow('the server ended');
  });
});

describe('a free port', () => {
  test('is none that the system assigns, and none that another test has reserved', async () => {
    const ports = await freePorts(50);
    expect(new Set(ports).size).toBe(50);
    expect(Math.max(...ports)).toBeLessThan(32_768);
    expect(await reserve(ports[0] as number)).toBe(false);
  });

  test('is none that a server has', async () => {
    const server = createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const isReserved = await reserve((server.address() as AddressInfo).port);
    server.close();
    expect(isReserved).toBe(false);
  });
});

describe('CI', () => {
  const { countsOfStep, failuresIn, Run } = require('../../scripts/steps') as {
    Run: new (
      say: (line: string) => void,
    ) => { inParallel(steps: object[]): Promise<void>; end(): number };
    countsOfStep(step: object, exitCode: number, counts: Counts | undefined): Counts;
    failuresIn(output: string): string[];
  };

  test.each(['suite: FAILED a test', '  ● a test', 'the last line'])(
    'repeats the failure %j, however much the step has printed',
    (failure) => {
      const noise = 'passed\n'.repeat(1000);
      const output = `${noise}${failure}\nthe reason\n${failure.includes('test') ? noise : ''}`;
      const repeated = failuresIn(output);
      expect(repeated).toEqual(expect.arrayContaining([`  | ${failure}`, '  | the reason']));
      expect(repeated.length).toBeLessThan(20);
    },
  );

  test.each([
    ['once', 0, undefined, counts(1, 0, 0)],
    ['printed', 0, counts(5, 0, 1), counts(5, 0, 1)],
    ['printed', 0, counts(5, 2, 0), counts(5, 2, 0)],
    ['once', 1, undefined, counts(0, 1, 0)],
    ['printed', 1, counts(5, 0, 0), counts(5, 1, 0)],
    ['printed', 0, undefined, counts(0, 1, 0)],
    ['printed', 0, counts(0, 0, 9), counts(0, 1, 9)],
    ['skippable', 0, counts(0, 0, 9), counts(0, 0, 9)],
    ['skippable', 0, counts(0, 0, 0), counts(0, 1, 0)],
    ['never', 0, undefined, counts(0, 0, 0)],
    ['never', 1, undefined, counts(0, 1, 0)],
  ])(
    'a step with counts %s, exit code %d and the line %j adds %j',
    (kind, code, printed, added) => {
      expect(countsOfStep({ counts: kind }, code, printed)).toEqual(added);
    },
  );

  const testWithShell = skipOnWindows('Windows has no POSIX shell').test;
  testWithShell('fails if a parallel step fails, and ends with durations and the sum', async () => {
    const step = (name: string, text: string) => ({
      name,
      counts: 'printed',
      command: ['sh', '-c', text],
    });
    const lines: string[] = [];
    const run = new Run((line) => lines.push(line));
    await run.inParallel([
      step('first', 'printf "3 passed, 0 failed"'),
      step('second', 'echo "a: FAILED b" >&2; echo "1 passed, 1 failed, 2 skipped"; exit 1'),
    ]);
    expect(run.end()).toBe(1);
    expect(lines.join('\n')).toMatch(
      /== durations.*( +\d+){3} {2}first\n.*total.*\| a: FAILED b.*\n4 passed, 1 failed, 2 skipped$/s,
    );
  });
});
