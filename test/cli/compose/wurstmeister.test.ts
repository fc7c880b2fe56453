/** Tests what wurstmeister/kafka does without being told. Source: its script `start-kafka.sh`. */
import { ComposeFiles, withKafka } from './files';

const place = new ComposeFiles();
afterAll(() => place.end());

const DELAY = 'group.initial.rebalance.delay.ms';

const createBroker = (fields: object = {}, variables: object = {}) => ({
  image: 'wurstmeister/kafka',
  ports: ['30001:9092', '30002:9094'],
  volumes: ['/var/run/docker.sock:/var/run/docker.sock'],
  environment: {
    KAFKA_ZOOKEEPER_CONNECT: 'zk:2181',
    KAFKA_ADVERTISED_HOST_NAME: '192.0.2.1',
    ...variables,
  },
  ...fields,
});

test.each([
  [30001, {}, {}],
  [30001, { image: 'docker.io/wurstmeister/kafka:2.13-2.8.1' }, {}],
  [30001, { volumes: ['/var/run:/var/run'] }, {}],
  [30001, { volumes: ['/run/docker.sock:/run/docker.sock:ro'] }, {}],
  [30001, {}, { KAFKA_ADVERTISED_PORT: '' }],
  [30002, {}, { KAFKA_PORT: 9094 }],
  [7, {}, { KAFKA_ADVERTISED_PORT: 7 }],
  [7, {}, { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://192.0.2.1:7' }],
  [9092, {}, { KAFKA_LISTENERS: 'PLAINTEXT://:9092' }],
  [9092, { volumes: [] }, {}],
  [9092, { image: 'apache/kafka' }, {}],
])('the advertised port is %i with %j and %j', async (port, fields, variables) => {
  const { properties } = await place.singleNode(withKafka(createBroker(fields, variables)));
  expect(properties.get('advertised.listeners')).toBe(`PLAINTEXT://192.0.2.1:${port}`);
});

test('each broker of a cluster advertises its own port, and has no rebalance delay', async () => {
  const services = { a: createBroker(), b: createBroker({ ports: ['30003:9092'] }) };
  const plans = (await place.setups({ services })).flat().map(({ plan }) => plan);
  expect(plans.map(({ advertised }) => advertised[0]?.port)).toEqual([30001, 30003]);
  expect(plans.map(({ settings }) => settings.get(DELAY))).toEqual(['0', '0']);
});

test.each([
  ['0', {}, {}, {}],
  [undefined, { image: 'apache/kafka' }, {}, {}],
  ['5', {}, { KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 5 }, {}],
  ['5', { volumes: ['./server.properties:/opt/kafka/config/server.properties'] }, {}, {}],
  [
    '5',
    { command: `kafka-server-start.sh config/server.properties --override ${DELAY}=5` },
    {},
    {},
  ],
  ['5', {}, {}, { set: [`${DELAY}=5`] }],
])('the rebalance delay is %s with %j, %j and %j', async (delay, fields, variables, flags) => {
  place.file(`${DELAY}=5`, 'server.properties');
  const { properties } = await place.singleNode(withKafka(createBroker(fields, variables)), flags);
  expect(properties.get(DELAY)).toBe(delay);
});
