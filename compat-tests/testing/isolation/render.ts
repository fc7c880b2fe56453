/** Writes a generated project as ordinary test files, which a developer can read and rerun. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  PARTITIONS,
  type Project,
  type RunnerName,
  type Step,
  type Suite,
  type Test,
  type TestFile,
} from './generate';

const HEADERS: Record<RunnerName, readonly string[]> = {
  Jest: [
    "const { broker } = require('ottla/jest');",
    "const createSteps = require('./steps.cjs');",
  ],
  Vitest: [
    "import { connectBroker } from 'ottla';",
    "import createSteps from './steps.cjs';",
    'const broker = await connectBroker();',
  ],
  'node:test': [
    "import { after as afterAll, before as beforeAll } from 'node:test';",
    "import { afterEach, beforeEach, describe, test } from 'node:test';",
    "import { useBroker } from 'ottla/node-test';",
    "import options from './options.cjs';",
    "import createSteps from './steps.cjs';",
    'const broker = await useBroker(options);',
  ],
};

/** Writes the options that the configurations in `project/` read. */
export function writeOptions(dir: string, nodes: number): void {
  const clock = { topic: 'clock', settings: { 'message.timestamp.type': 'LogAppendTime' } };
  const topics = [`orders:${PARTITIONS}`, 'invoices', 'faults', clock];
  // On a busy machine any handler can be slow, which is an exception to the invariant.
  const options = { nodes, topics, resetQuietPeriod: 10_000 };
  writeFileSync(join(dir, 'options.cjs'), `module.exports = ${JSON.stringify(options)};\n`);
}

export function writeProject(dir: string, { runner, nodes, files }: Project): void {
  writeOptions(dir, nodes);
  for (const file of files) {
    const extension = runner === 'Jest' ? 'js' : 'mjs';
    writeFileSync(join(dir, `${file.name}.test.${extension}`), renderFile(file, runner));
  }
}

function renderFile(file: TestFile, runner: RunnerName): string {
  function renderSuiteBody(suite: Suite): string[] {
    const hasAroundEach = suite.usesAroundHooks && suite === file.suite;
    return [
      ...suite.setups.flatMap((steps, index) =>
        renderHook(suite.usesAroundHooks && index === 0 ? 'aroundAll' : 'beforeAll', steps),
      ),
      ...renderHook(hasAroundEach ? 'aroundEach' : 'beforeEach', suite.beforeEach),
      ...renderHook('afterEach', suite.afterEach),
      ...renderHook('afterAll', suite.afterAll),
      ...suite.children.flatMap((node) =>
        node.type === 'test' ? renderTest(node) : renderSuite(node),
      ),
    ];
  }

  function renderSuite(suite: Suite): string[] {
    const call = suite.isSkipped ? 'describe.skip' : 'describe';
    return renderBlock(`${call}('${suite.id}', ()`, renderSuiteBody(suite));
  }

  function renderTest({ id, skip, steps }: Test): string[] {
    const options = runner === 'Vitest' ? `{ retry: ${file.retries} }, ` : '';
    const call = `${skip === 'yes' ? 'test.skip' : 'test'}('${id}', ${options}`;
    const body = steps.map(renderStep);
    if (skip !== 'itself') return renderBlock(`${call}async ()`, body);
    return renderBlock(`${call}async (context)`, [...body, 'context.skip();']);
  }

  const lines = [...HEADERS[runner], `const steps = createSteps(broker, '${file.name}');`];
  if (runner === 'Jest') lines.push(`jest.retryTimes(${file.retries});`);
  if (file.hasService) {
    lines.push(
      runner === 'Jest' ? 'beforeAll(() => steps.startService());' : 'await steps.startService();',
    );
  }

  const body = renderSuiteBody(file.suite);
  // The clients must outlast the other teardown, and Vitest runs these hooks in reverse order.
  if (runner === 'Vitest') body.unshift('afterAll(() => steps.stopClients());');
  else body.push('afterAll(() => steps.stopClients());');
  // With --test-force-exit, Node.js 20 would exit before it has printed the report.
  if (runner === 'node:test') body.push('afterAll(() => setTimeout(process.exit, 3000).unref());');
  return [...lines, ...body, ''].join('\n');
}

function renderHook(name: string, steps: readonly Step[]): string[] {
  if (steps.length === 0) return [];
  const body = steps.map(renderStep);
  if (!name.startsWith('around')) return renderBlock(`${name}(async ()`, body);
  return renderBlock(`${name}(async (run)`, [...body, 'await run();']);
}

function renderStep([name, argument]: Step): string {
  return `await steps.${name}(${JSON.stringify(argument) ?? ''});`;
}

function renderBlock(head: string, body: readonly string[]): string[] {
  return [`${head} => {`, ...body.map((line) => `  ${line}`), '});'];
}
