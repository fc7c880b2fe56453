/** A hostile pattern fails only its own request. Only the built package has worker processes. */
import { dirname } from 'node:path';
import { run } from '../../../../compat-tests/support/process';
import { COMMAND, Sandbox } from '../../../cli/command';
import { HOSTILE_PATTERNS, schemasWithPattern } from '../../../support/hostile-patterns';

const CRASHING_PATTERN = HOSTILE_PATTERNS['nested lookaheads'];
/** Depending on its version, V8 aborts the process for the crashing pattern or throws an error. */
const PATTERN_FAILED = /A pattern in it may be the cause|cannot run as a JavaScript regular/;

const sandbox = new Sandbox();
let broker: { bootstrapServers: string; registryUrl: string };

beforeAll(async () => {
  const server = await sandbox.start('--json', '--port=0', '--registry-port=0');
  broker = JSON.parse(server.stdout);
});
afterAll(() => sandbox.end());

async function register(subject: string, schema: string) {
  const response = await fetch(`${broker.registryUrl}/subjects/${subject}/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schemaType: 'JSON', schema }),
  });
  return { status: response.status, text: await response.text() };
}

test('the registry ends an endless pattern, and serves the requests behind it', async () => {
  const { first, second } = schemasWithPattern(HOSTILE_PATTERNS.backtracking);
  await register('endless', first);
  const hostile = register('endless', second);

  for (const subject of ['a', 'b', 'c']) {
    const ordinary = register(subject, JSON.stringify({ pattern: subject }));
    expect(await Promise.race([hostile, ordinary])).toMatchObject({ status: 200 });
  }
  // A large schema needs the process for large tasks, so it waits until the pattern is killed.
  const queued = register('large', JSON.stringify({ title: 'a'.repeat(300_000) }));

  expect(await hostile).toEqual({
    status: 422,
    text: expect.stringContaining('it took 10 seconds. A pattern in it may be the cause.'),
  });
  expect(await queued).toMatchObject({ status: 200 });
}, 120_000);

test('ottla produce checks a pattern, and survives one that crashes V8', async () => {
  const produce = async (subject: string, pattern: string) => {
    await register(subject, JSON.stringify({ pattern }));
    const options = ['-b', broker.bootstrapServers, '--registry-url', broker.registryUrl];
    const args = [COMMAND, 'produce', 'words', '--subject', subject, ...options];
    return run(process.execPath, args, { input: '"é"\n' });
  };
  expect(await produce('letters', '^\\p{L}$')).toMatchObject({ exitCode: 0 });
  expect((await produce('crashing', CRASHING_PATTERN)).stderr).toMatch(PATTERN_FAILED);
});

test('an embedded broker survives a pattern that crashes V8', async () => {
  const script = `(async () => {
    const { startBroker } = require(${JSON.stringify(dirname(dirname(COMMAND)))});
    const broker = await startBroker({ registry: true, topics: ['words'] });
    const patterns = ${JSON.stringify({ crashing: CRASHING_PATTERN, letters: '^\\p{L}$' })};
    for (const [subject, pattern] of Object.entries(patterns)) {
      await broker.registerSchema(subject, { properties: { a: { pattern } } }, { type: 'JSON' });
    }
    const outcomes = Object.keys(patterns).map((subject) =>
      broker
        .produce('words', [{ value: { a: 'é' } }], { schema: { subject } })
        .then(() => 'produced', (error) => error.message));
    console.log(JSON.stringify(await Promise.all(outcomes)));
    await broker.stop();
  })()`;
  const { stdout, stderr } = await run(process.execPath, [], { input: script });
  expect(stderr).toBe('');
  expect(JSON.parse(stdout)).toEqual([expect.stringMatching(PATTERN_FAILED), 'produced']);
});
