/** Runs the scripts of examples/package.json with the packed package, and tests Bun and Deno. */
import { doesNotMatch, equal, match, rejects } from 'node:assert';
import { createHash } from 'node:crypto';
import { appendFileSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { cacheDir, installOnce } from '../../support/cache';
import { findCodeBlocks, readCodeBlocks } from '../../support/code-blocks';
import { confluentPython, missingConfluentKafka } from '../../support/confluent-kafka';
import { missingPostgres, startPostgres } from '../../support/postgres';
import { runOrThrow } from '../../support/process';
import { long, type OwnBrokersSuite, variants } from '../../support/suite';
import { missingNode, nodeProgram } from './node-versions';
import { inCopyOf, inProject, manifestIn, QUIET_ENV, ROOT } from './project';
import { spreadOverWorkers, WORKERS } from './workers';

type Case = OwnBrokersSuite['cases'][number];

const EXAMPLES = join(ROOT, 'examples');
const MAX_WORKERS = `--maxWorkers=${WORKERS}`;
/** @platformatic/kafka and the latest Vitest do not run on Node 20. */
export const NEW_NODE = 24;

/** The npm packages of the examples that this repository does not have. */
const downloads = Object.entries(manifestIn(EXAMPLES).devDependencies).filter(
  ([name, version]) => manifestIn(ROOT).devDependencies[name] !== version,
);
export const cacheFor = (packages: readonly unknown[]): string =>
  cacheDir(`examples-${createHash('sha256').update(packages.join()).digest('hex').slice(0, 8)}`);
export const cache = cacheFor(downloads);

export function missingDownloads(packages = downloads): Promise<string | undefined> {
  const cwd = cacheFor(packages);
  return installOnce('the npm packages of the examples', cwd, async () => {
    mkdirSync(cwd, { recursive: true });
    const dependencies = Object.fromEntries(packages);
    // The install scripts of Bun and Deno choose the program for this machine.
    const manifest = { dependencies, allowScripts: { bun: true, deno: true } };
    writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest));
    await runOrThrow('npm', ['install', '--no-audit', '--no-fund'], { cwd, timeoutMs: 600_000 });
  });
}

function inExamples<T>(
  use: (dir: string) => Promise<T>,
  project = EXAMPLES,
  packages = downloads,
): Promise<T> {
  const modules = join(cacheFor(packages), 'node_modules');
  return inCopyOf(project, new Map(packages.map(([name]) => [name, join(modules, name)])), use);
}

interface Script {
  readonly script: string;
  readonly args?: readonly string[];
  /** A program whose directory comes first in the PATH. */
  readonly program?: string;
  readonly env?: Readonly<Record<string, string>>;
}

async function runScript(cwd: string, script: Script, rounds = 1): Promise<string> {
  const { args = [], program = process.execPath } = script;
  const env = {
    ...QUIET_ENV,
    ...script.env,
    PATH: [dirname(program), process.env.PATH].join(delimiter),
    JAVA_TOOL_OPTIONS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC',
  };
  const command = ['run', '--silent', script.script, '--', ...args];
  const timeoutMs = 600_000 + rounds * 60_000;
  const { stdout, stderr } = await runOrThrow('npm', command, { cwd, env, timeoutMs });
  return stdout + stderr;
}

/** `passed` matches the output only if the tests have really run. */
const recipe = (script: string, passed: RegExp, ...args: string[]): Case => ({
  name: `the recipe '${script}' works`,
  run: () => inExamples(async (dir) => match(await runScript(dir, { script, args }), passed)),
});

interface ShopTests extends Script {
  readonly file: string;
  /** Matches a passed test in the output, with the groups `test` and `ms`. */
  readonly result: RegExp;
}

/** Each round is a copy of the test file, so that the test runner starts only once. */
const shop = (tests: ShopTests): Case => ({
  name: `the ten tests of the shop pass with ${tests.script} on ${WORKERS} workers`,
  run: ({ rounds }) =>
    inExamples(async (dir) => {
      const fileCount = Math.max(rounds, WORKERS);
      spreadOverWorkers(join(dir, tests.script, tests.file), fileCount);
      const output = await runScript(dir, tests, rounds);
      const results = [...output.matchAll(tests.result)];
      equal(results.length, 10 * fileCount, output);
      if (rounds > 1) printTimes(results);
    }),
});

function printTimes(results: readonly RegExpMatchArray[]): void {
  const times = new Map<string, number[]>();
  for (const { groups: { test = '', ms } = {} } of results) {
    const durationMs = Number(ms);
    times.set(test, [...(times.get(test) ?? []), durationMs]);
  }
  for (const [test, all] of times) {
    all.sort((one, other) => one - other);
    process.stdout.write(
      `  median ${all[all.length >> 1]} ms, longest ${all.at(-1)} ms: ${test}\n`,
    );
  }
}

const runtime = (name: string, passed: RegExp, ...args: string[]): Case => ({
  name: `sockets, TLS, files, threads and the control port work in ${name}`,
  run: () =>
    inProject(
      'runtimes',
      async (run) => match(await run('test', ...args), passed),
      join(cache, 'node_modules', '.bin', name),
    ),
});

/** It has its own packages, because NestJS must find KafkaJS, and ts-jest must find TypeScript. */
const NESTJS = join(EXAMPLES, 'nestjs');
export const nestPackages = Object.entries(manifestIn(NESTJS).devDependencies);

async function checkNestjs(dir: string): Promise<void> {
  const script = { script: 'test', args: [MAX_WORKERS, '--testTimeout=60000'] };
  spreadOverWorkers(join(dir, 'billing.spec.ts'));
  match(await runScript(dir, script), RegExp(`Tests: +${2 * WORKERS} passed`));
  const file = join(dir, 'billing.ts');
  const broken = readFileSync(file, 'utf8').replace('amount === 0', 'amount !== 0');
  writeFileSync(file, broken);
  await rejects(runScript(dir, script), RegExp(`Tests: +${2 * WORKERS} failed`));
}

/** For a negative amount the handler throws, which crashes the consumer of KafkaJS. */
async function checkNestjsAfterCrash(dir: string): Promise<void> {
  const [service, tests] = [join(dir, 'billing.ts'), join(dir, 'billing.spec.ts')];
  const throwing = "if (amount < 0) throw new Error('negative');\n$&";
  writeFileSync(service, readFileSync(service, 'utf8').replace('if (amount === 0)', throwing));
  const poisonTest = `test('a poison message crashes the consumer', async () => {
    await broker.produce('orders', [{ value: { id: 'c', amount: -1 } }]);
    while ((await broker.requests({ api: 'LeaveGroup' })).length === 0);
  });\n$&`;
  writeFileSync(tests, readFileSync(tests, 'utf8').replace("test('an order", poisonTest));
  match(
    await runScript(dir, { script: 'test', args: ['--testTimeout=60000'] }),
    /Tests: +3 passed/,
  );
}

const AVRO = join(EXAMPLES, 'avro');
const avroPackages = Object.entries(manifestIn(AVRO).devDependencies).filter(
  ([name]) => manifestIn(ROOT).devDependencies[name] === undefined,
);

async function checkAvro(dir: string): Promise<void> {
  const script = { script: 'test', args: [MAX_WORKERS, '--testTimeout=60000'] };
  spreadOverWorkers(join(dir, 'billing.test.js'));
  match(await runScript(dir, script), RegExp(`Tests: +${2 * WORKERS} passed`));
  const file = join(dir, 'billing.js');
  writeFileSync(file, readFileSync(file, 'utf8').replace('cents === 0', 'cents !== 0'));
  await rejects(runScript(dir, script), RegExp(`Tests: +${2 * WORKERS} failed`));
}

/** Runs a script of the guide about lost messages with its broken service, or the repaired one. */
async function inGuide(
  script: string,
  service: string,
  guarantee = 'exactly-once',
): Promise<string> {
  const postgres = await startPostgres();
  const env = { DATABASE_URL: postgres.url };
  return await inExamples((dir) => {
    const path = (file: string): string => join(dir, 'lost-messages', file);
    copyFileSync(path(service), path('wallet.js'));
    const tests = readFileSync(path('wallet.test.js'), 'utf8');
    writeFileSync(path('wallet.test.js'), tests.replace('exactly-once', guarantee));
    return runScript(dir, { script, env, args: [MAX_WORKERS] });
  }).finally(postgres.stop);
}

/** Matches the lines of the guide's failure message in their order, with any numbers. */
function readVerdict(): RegExp {
  const [verdict] = findCodeBlocks('docs/guides/lost-messages.md', 'wallet loses messages');
  const lines = verdict.trim().split(/\n */);
  const patterns = lines.map((line) => line.replace(/[.()]/g, '\\$&').replace(/\d+/g, '\\d+'));
  return new RegExp(patterns.join('.*'), 's');
}

const GUIDE: readonly Case[] = [
  {
    name: 'the broken wallet of the guide passes its ordinary test, but repeats messages',
    run: () =>
      rejects(inGuide('lost-messages', 'wallet.js'), {
        message: /wallet repeats messages: .*Tests: +1 failed, 1 passed/s,
      }),
  },
  ...variants('wallets', [
    {
      name: 'the broken wallet of the guide also loses messages, as the guide shows',
      run: () =>
        rejects(inGuide('lost-messages', 'wallet.js', 'at-least-once'), {
          message: readVerdict(),
        }),
    },
    {
      name: 'the repaired wallet of the guide passes its tests',
      run: async () =>
        match(await inGuide('lost-messages', 'wallet-repaired.js'), /Tests: +2 passed/),
    },
    {
      name: 'with duplicates, only the repaired wallet of the guide passes its ordinary test',
      async run() {
        await rejects(inGuide('duplicate', 'wallet.js'), {
          message: /Received: 2.*ottla: duplicated 1 record \(1 in deposits\)\.$/s,
        });
        match(await inGuide('duplicate', 'wallet-repaired.js'), /1 passed.*duplicated 1 record/s);
      },
    },
  ]),
];

const PAGES_WITH_EXAMPLES = [
  { path: 'docs/guides/assertions.md', hasService: true },
  { path: 'docs/guides/faults.md', hasService: true },
  { path: 'docs/reference/test-helpers.md', hasService: false },
];

/** The hooks that start and stop a page's service: once for the file, or for each test. */
const LIFETIMES = ['All', 'Each'];
const SERVICE_HOOKS = /^(before|after)(?:All|Each)\b/gm;
/** A busy machine hides the races with a waiting Fetch, unless it waits as long as in Kafka. */
const LONG_FETCH_WAIT =
  "module.exports.globals.ottla.settings = { 'ottla.fetch.max.wait.ms': 500 };";
/** The order is fixed, so that a failure can be repeated. */
const PAGE_SEED = 1;

/**
 * A page's first JavaScript block is a file with one test. Each other one adds a test. They run in
 * a shuffled order, once for each lifetime of the service.
 */
function createPageCase({ path, hasService }: { path: string; hasService: boolean }): Case {
  return {
    name: `the examples in ${path} work`,
    run: () =>
      inExamples(async (dir) => {
        const [file = '', ...bodies] = readCodeBlocks(path, 'js');
        const tests = bodies.map((body, index) =>
          body.startsWith('describe(')
            ? body
            : `test('example ${index + 2}', async () => {\n${body}});`,
        );
        if (hasService) match(file, SERVICE_HOOKS);
        const lifetimes = hasService ? LIFETIMES : [''];
        for (const lifetime of lifetimes) {
          const source = [file.replace(SERVICE_HOOKS, `$1${lifetime}`), ...tests].join('\n');
          writeFileSync(join(dir, 'jest', `page-before${lifetime}.test.js`), source);
        }
        appendFileSync(join(dir, 'jest', 'jest.config.js'), LONG_FETCH_WAIT);

        const args = ['--testTimeout=60000', '--randomize', `--seed=${PAGE_SEED}`, 'page'];
        const output = await runScript(dir, { script: 'jest', args: [MAX_WORKERS, ...args] });
        match(output, RegExp(`Tests: +${lifetimes.length * (tests.length + 1)} passed`));
      }),
  };
}

/**
 * Turns a guide's first example into a Jest test. The block that contains `text` continues the
 * example, so it runs before the example disconnects or stops anything.
 */
function createContinuedTest(guide: string, text: string): string {
  const [example] = findCodeBlocks(guide, 'startBroker(');
  const [continuation] = findCodeBlocks(guide, text);
  const body = example.replace(/^import (.+) from (.+);$/gm, 'const $1 = require($2);');
  const cleanupIndex = body.search(/^await \w+\.(disconnect|stop)\(/m);
  const parts = [body.slice(0, cleanupIndex), continuation, body.slice(cleanupIndex)];
  return `test('${guide}', async () => {\n${parts.join('')}});`;
}

async function checkSecurityAndRegistry(dir: string): Promise<void> {
  const tests = [
    createContinuedTest('docs/guides/security.md', '.rejects'),
    createContinuedTest('docs/guides/schema-registry.md', 'PROTOBUF'),
  ];
  writeFileSync(join(dir, 'jest', 'page.test.js'), tests.join('\n'));
  const output = await runScript(dir, { script: 'jest', args: ['--testTimeout=60000', 'page'] });
  match(output, /Tests: +2 passed/);
  match(output, /^ *\{ id: 7 \}$/m);
}

const needing = (missing: OwnBrokersSuite['missing'], ...cases: Case[]): OwnBrokersSuite => ({
  name: 'examples',
  broker: 'own',
  missing: async () => (await missingDownloads()) ?? missing(),
  cases,
});

export const suites: readonly OwnBrokersSuite[] = [
  needing(
    async () => undefined,
    {
      name: "the recipe 'first-test' works without a warning, and fails if its service is broken",
      run: () =>
        inExamples(async (dir) => {
          const env = { KAFKAJS_NO_PARTITIONER_WARNING: '' };
          const output = await runScript(dir, { script: 'first-test', env });
          match(output, /Tests:\s+2 passed/);
          doesNotMatch(output, /"WARN"|"ERROR"|ottla:|did not exit/);
          const file = join(dir, 'first-test', 'billing.js');
          writeFileSync(file, readFileSync(file, 'utf8').replace('.paid', ''));
          const broken = runScript(dir, { script: 'first-test', args: ['billing'] });
          await rejects(broken, /Tests:\s+1 failed/);
        }),
    },
    {
      name: "the test of the recipe 'first-test' also passes after another test in its file",
      isLong: true,
      matrix: 'first-test',
      run: () =>
        inExamples(async (dir) => {
          const file = join(dir, 'first-test', 'billing.test.js');
          const source = readFileSync(file, 'utf8');
          writeFileSync(file, source + source.slice(source.indexOf('test(')));
          const output = await runScript(dir, { script: 'first-test', args: ['billing'] });
          match(output, /Tests:\s+2 passed/);
        }),
    },
    {
      name: "with the recipe 'first-test', a test that expects no invoice passes alone",
      isLong: true,
      run: () =>
        inExamples(async (dir) => {
          const file = join(dir, 'first-test', 'billing.test.js');
          const source = readFileSync(file, 'utf8').replace('paid: true', 'paid: false');
          writeFileSync(file, source.replace("'invoices', 1", "'invoices', 0"));
          const output = await runScript(dir, { script: 'first-test', args: ['billing'] });
          match(output, /Tests:\s+1 passed/);
        }),
    },
    shop({
      script: 'jest',
      args: [MAX_WORKERS, '--verbose', '--reporters=default'],
      file: 'shop.test.js',
      result: /✓ (?<test>[^:\n]+):.* \((?<ms>\d+) ms\)/g,
    }),
    ...PAGES_WITH_EXAMPLES.map(createPageCase),
    {
      name: 'the examples in the guides to security and the schema registry work',
      run: () => inExamples(checkSecurityAndRegistry),
    },
    {
      name: `the recipe 'first-test' works on ${WORKERS} workers`,
      isLong: true,
      matrix: 'first-test',
      run: () =>
        inExamples(async (dir) => {
          spreadOverWorkers(join(dir, 'first-test', 'billing.test.js'));
          const output = await runScript(dir, { script: 'first-test', args: [MAX_WORKERS] });
          match(output, RegExp(`Test Suites: +${WORKERS + 1} passed`));
        }),
    },
    {
      name: `the recipe 'node-test' works on ${WORKERS} workers`,
      run: () =>
        inExamples(async (dir) => {
          spreadOverWorkers(join(dir, 'node-test', 'orders.test.mjs'));
          const script = { script: 'node-test', args: [`--test-concurrency=${WORKERS}`] };
          match(await runScript(dir, script), RegExp(`pass ${WORKERS}\n`));
        }),
    },
    recipe('mocha', /1 passing/, '--timeout=60000'),
    ...variants('test runners', [
      recipe('mocha-shared', /1 passing/, '--timeout=60000'),
      recipe('playwright', /1 passed/),
      recipe('playwright-shared', /1 passed/),
    ]),
    runtime('bun', /8 pass\n/, '--timeout=60000'),
    ...variants('runtimes', [
      recipe('bun', /1 pass\n/),
      recipe('deno', /1 passed/),
      runtime('deno', /8 passed/, '--allow-all', '--no-check'),
    ]),
  ),
  needing(
    () => missingNode(NEW_NODE),
    long(
      shop({
        script: 'vitest',
        args: [MAX_WORKERS, '--no-isolate', '--reporter=verbose'],
        program: nodeProgram(NEW_NODE),
        file: 'shop.test.mjs',
        result: /✓ .* > (?<test>[^:\n]+):.* (?<ms>\d+)ms/g,
      }),
    ),
  ),
  needing(missingPostgres, ...GUIDE),
  needing(missingConfluentKafka, {
    name: "the recipe 'first-exec' works",
    run: () =>
      inExamples(async (dir) => {
        const script = { script: 'first-exec', program: confluentPython };
        match(await runScript(dir, script), /1 passed/);
      }),
  }),
  needing(() => missingDownloads(nestPackages), {
    name: "the recipe 'nestjs' works, and its tests fail if the service is broken",
    isLong: true,
    matrix: 'projects',
    run: () => inExamples(checkNestjs, NESTJS, nestPackages),
  }),
  needing(() => missingDownloads(nestPackages), {
    name: "the tests of the recipe 'nestjs' also pass after a poison message",
    isLong: true,
    matrix: 'projects',
    run: () => inExamples(checkNestjsAfterCrash, NESTJS, nestPackages),
  }),
  needing(() => missingDownloads(avroPackages), {
    name: "the recipe 'avro' works, and its tests fail if the service is broken",
    isLong: true,
    matrix: 'projects',
    run: () => inExamples(checkAvro, AVRO, avroPackages),
  }),
];
