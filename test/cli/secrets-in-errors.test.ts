/** An error or a warning about a malformed file must not show a secret from that file. */
import { inspect } from 'node:util';
import { startNode } from '../../src/broker/start-node';
import { readEnvironment } from '../../src/cli/compose/fields';
import { readConfig } from '../../src/cli/container/redpanda/config';
import { translate } from '../../src/cli/container/translate';
import { parseJaasSections } from '../../src/cli/shared/jaas-file';
import { readProperties } from '../../src/cli/shared/properties-file';
import { createLogger } from '../../src/platform/logging/logger';
import { singleNodeProperties } from '../support/single-node-properties';
import { TestWorld } from '../support/world';
import { ComposeFiles, withKafka } from './compose/files';

const place = new ComposeFiles();
afterAll(() => place.end());

/** Checks the error that `work` throws, and also its causes. */
async function expectError(work: () => unknown, message: string | RegExp): Promise<void> {
  const result = (async () => work())();
  await expect(result).rejects.toThrow(message);
  expect(await result.catch((error) => inspect(error, { depth: null }))).not.toContain('hunter');
}

describe.each([
  'hunter2\n   user: a',
  'hunter2: a',
  '*hunter2',
  '!a!hunter2',
  '@hunter2',
  '|hunter2',
  ']hunter2',
  '"\\Uhunter2"',
  '"a"hunter2',
  '"hunter2',
  '[hunter2',
  'hunter2\n---\na: b',
])('the YAML value %j', (value) => {
  const text = `a:\n    password: ${value}`;

  test('in a compose file', async () => {
    await expectError(() => place.read(text), /line [23], column \d+: .+$/);
  });

  test.each([
    ['an included file', { include: ['broken.yml'] }],
    ['an extended file', withKafka({ extends: { file: 'broken.yml', service: 'a' } })],
  ])('in %s', async (_name, content) => {
    place.file(text, 'broken.yml');
    await expectError(() => place.read(content), /broken\.yml, line [23], column \d+: .+$/);
  });

  test('in redpanda.yaml', async () => {
    const file = place.file(text, 'redpanda.yaml');
    await expectError(() => readConfig([], () => file), /not valid YAML: line [23], column \d+/);
  });
});

test('the error for a wrong indentation has the reason and the position', async () => {
  await expect(place.read('a:\n    b: 1\n  c: 2')).rejects.toThrow(
    'compose.yaml: line 3, column 1: All mapping items must start at the same column.',
  );
});

test('an item of environment that YAML reads as a map', async () => {
  const file = 'services: { kafka: { environment: [PASSWORD=hunter2: a] } }';
  await expectError(() => place.read(file), 'PASSWORD in environment must be');
});

test.each([[['KAFKA_SSL_KEY_PASSWORD: hunter2==']], [{ 'KAFKA_SSL_KEY_PASSWORD=hunter2': 'a' }]])(
  'the environment %j, which has the wrong separator',
  (environment) => {
    const lines: string[] = [];
    const log = createLogger((_level, _event, fields) => lines.push(inspect(fields)));
    const variables = readEnvironment(environment) as Record<string, string>;
    translate({ variables, locate: (path) => path }, log);
    expect(lines.join()).toContain('KAFKA_SSL_KEY_PASSWORD…');
    expect(lines.join()).not.toContain('hunter');
  },
);

test.each(['a$hunter2', `a\${hunter2}`])('the password %s refers to a variable', async (value) => {
  const { notes } = await place.read(withKafka({ environment: { KAFKA_SSL_KEY_PASSWORD: value } }));
  expect(notes).toEqual([expect.stringContaining('KAFKA_SSL_KEY_PASSWORD needs a variable')]);
  expect(notes.join()).not.toContain('hunter');
});

test('an error about a password that refers to a variable', async () => {
  const service = { environment: { KAFKA_SSL_KEY_PASSWORD: `$\${a$hunter2:b}` } };
  await expectError(() => place.singleNode(withKafka(service)), 'See KAFKA_SSL_KEY_PASSWORD.');
});

test.each([
  ['kafka-acls --add\n  --password=hunter2', 'does not understand a part of its command'],
  ['rpk topic create a -X pass:hunter2', "not 'pass:…'"],
])('the script %j', async (script, note) => {
  const init = { image: 'apache/kafka', command: ['sh', '-c', script] };
  const { notes } = await place.read(withKafka({}, { init }));
  expect(notes.join()).toContain(note);
  expect(notes.join()).not.toContain('hunter');
});

test('a JAAS file names a placeholder only if it is a whole value', async () => {
  const parse = (value: string) => parseJaasSections(`A { B required c="${value}"; };`, 'A', {});
  await expectError(() => parse(`a\${hunter2}`), 'add -D with its name');
  await expectError(() => parse(`\${password}`), 'add -Dpassword=');
});

test('the lines of a key in a properties file that lack their backslashes', async () => {
  const text = 'ssl.keystore.key=\nhunter2\nhunter3=\nhunter4==\nmistyped.setting=';
  const file = place.file(text, 'server.properties');
  const properties = new Map([...singleNodeProperties('one'), ...readProperties(file)]);
  const lines: string[] = [];
  const log = createLogger((_level, event, fields) => lines.push(`${event} ${inspect(fields)}`));
  const world = new TestWorld();
  const platform = { ...world.machine('one'), log };
  await world.outcome(startNode({ platform, properties, localHost: () => 'one' }));
  expect(lines.join()).toContain('unknown setting without a value');
  expect(lines.join()).toContain('mistyped.setting');
  expect(lines.join()).not.toContain('hunter');
});
