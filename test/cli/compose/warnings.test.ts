/** Tests that no warning about a compose file repeats. */
import { toNodeOptions } from '../../../src/cli/commands/start-options';
import { readComposeFile } from '../../../src/cli/start/compose';
import { createLogger } from '../../../src/platform/logging/logger';
import { nodePlatform } from '../../../src/platform/node';
import { ComposeFiles, withKafka } from './files';

const place = new ComposeFiles();
afterAll(() => place.end());
afterEach(() => jest.restoreAllMocks());

const createBroker = (variables: object) => ({
  image: 'confluentinc/cp-kafka',
  environment: {
    KAFKA_ZOOKEEPER_CONNECT: 'zk:2181',
    KAFKA_LISTENERS: 'PLAINTEXT://:9092',
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1,
    ...variables,
  },
});

test('one warning names all services and scripts that it is about', async () => {
  const app = { image: 'app', depends_on: ['kafka'], command: 'sh -c "/x.sh; /y.sh; /x.sh"' };
  const { notes } = await place.read(withKafka({}, { a: app, b: app }));
  expect(notes.filter((note) => note.includes('script'))).toEqual([
    expect.stringContaining('services a, b: ottla cannot read its scripts /x.sh, /y.sh, and'),
  ]);
});

test('brokers share a warning about their settings', async () => {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const broker = createBroker({ KAFKA_DEFAULT_REPLICATION_FACTOR: 3 });
  await place.setups({ services: { a: broker, b: broker } }, { 'log-level': 'warn' });
  expect(write.mock.calls).toEqual([[expect.stringMatching(/^ottla: services a, b: /)]]);
});

test('the log has each warning about variables once', async () => {
  const warnings: string[] = [];
  const log = createLogger((level, _event, fields) => {
    if (level === 'warn') warnings.push(JSON.stringify(fields));
  });
  const broker = createBroker({ KAFKA_ONE: 1 });
  const services = { a: broker, b: broker, c: createBroker({ KAFKA_TWO: 1 }) };
  await readComposeFile(place.file({ services }), toNodeOptions({}), { ...nodePlatform(), log });
  expect(warnings).toEqual([expect.stringMatching(/one/i), expect.stringMatching(/two/i)]);
});
