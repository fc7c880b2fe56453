/** An error or a warning about a malformed file must not show a secret from that file. */
import { inspect } from 'node:util';
import { startNode } from '../../src/broker/start-node';
import { readEnvironment } from '../../src/cli/compose/fields';
import { readConfig } from '../../src/cli/container/redpanda/config';
import { translate } from '../../src/cli/container/translate';
import { parseJaasSections } from '../../src/cli/shared/jaas-file';
import { readProperties } from '../../src/cli/shared/properties-file';
import { startBroker } from '../../src/index';
import { createLogger } from '../../src/platform/logging/logger';
import { testSettings } from '../support/settings';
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

/** Starts a node with these lines in its properties file, and returns its log. */
async function startWithLines(text: string): Promise<string> {
  const file = place.file(text, 'server.properties');
  const properties = new Map([...singleNodeProperties('one'), ...readProperties(file)]);
  const lines: string[] = [];
  const log = createLogger((_level, event, fields) => lines.push(`${event} ${inspect(fields)}`));
  const world = new TestWorld();
  const platform = { ...world.machine('one'), log };
  await world.outcome(startNode({ platform, properties, localHost: () => 'one' }));
  return lines.join();
}

test('the lines of a key in a properties file that lack their backslashes', async () => {
  const log = await startWithLines('ssl.keystore.key=\nhunter2\nhunter3=\nhunter4==');
  expect(log).toContain('unknown setting without a value');
  expect(log).not.toContain('hunter');
});

const FULL_LINE = 'hunter2'.padEnd(64, 'Ab');
const END = '-----END PRIVATE KEY-----';

test.each([
  `${FULL_LINE} \\\n  hunter3== \\\n  ${END}`,
  `${FULL_LINE} \\\n  ${FULL_LINE}`,
  `${FULL_LINE}\\n\\\n  hunter3\\n\\\n  ${END}\\n`,
  `hunter \\\n  ${END}`,
  `hunter2+/==\\\n  ${END}`,
  'hunter2== ',
])('the rest of a key after a missing backslash: %j', async (rest) => {
  const log = await startWithLines(`ssl.keystore.key=-----BEGIN PRIVATE KEY-----\n  ${rest}`);
  expect(log).toContain('looks like a part of a key');
  expect(log).not.toMatch(/hunter|without a value/);
});

describe.each(['ssl.key.password', 'listener.name.a.ssl.keystore.password', 'ottla.console.token'])(
  '%s without its equals sign',
  (name) => {
    test.each(['hunter2', 'hunter2==', 'hunter.2:a', '.hunter2'])('before %s', async (password) => {
      const log = await startWithLines(name + password);
      expect(log).toContain(`setting: '${name}…'`);
      expect(log).not.toMatch(/hunter|without a value/);
    });
  },
);

test.each([
  ['num.partitons', '3'],
  ['numPartitions', '3'],
  ['KAFKA_LOG4J_ROOT_LOGLEVEL', 'WARN'],
  ['transactionStateLogReplicationFactor', '1'],
  ['ssl.keystore.locaton', ''],
  ['ssl.keystore.password.file', 'hunter2'],
  ['ssl.keystore.kye', '-----BEGIN PRIVATE KEY----- hunter2'],
  ['plugin.ssl.key.password', 'hunter2'],
])('the unknown setting %s is still named', async (name, value) => {
  const log = await startWithLines(`${name}=${value}`);
  expect(log).toContain(`setting: '${name}'`);
  expect(log).not.toMatch(/hunter|without a value/);
});

describe('an invalid value of a password setting', () => {
  const url = 'http://ann:hunter#2@registry:8081';

  test('in the properties', async () => {
    const start = () => testSettings({ 'ottla.registry.url': url });
    await expectError(start, 'Invalid value [hidden] for configuration ottla.registry.url');
  });

  test.each([
    [{ registryUrl: url }, 'Invalid value [hidden]'],
    [{ registryUrl: new URL('http://ann:hunter2@registry') }, /string, not a URL\.$/],
    [{ settings: { 'ssl.key.password': Buffer.from('hunter2') } }, /, not a Buffer\.$/],
  ])('in the options %j', async (options, message) => {
    await expectError(() => startBroker(options as never), message);
  });
});
