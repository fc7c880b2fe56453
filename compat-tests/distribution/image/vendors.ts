/**
 * A single broker with the variables, directories and secrets of each image that ottla replaces.
 */
import { deepStrictEqual, match, notStrictEqual, rejects, strictEqual } from 'node:assert';
import { AUTHORITY, CLIENT, SERVER } from '../../../test/support/certificates';
import { JKS_KEYS, JKS_TRUST } from '../../../test/support/key-stores';
import type { Docker, ImageCase } from './support/docker';
import { type Exchange, exchange } from './support/kafkajs';

/** The name that the certificate of the tests is for. */
const HOST = 'server';
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required';

/** A broker in a network of its own. `start` creates a new container each time. */
async function broker(docker: Docker, variables: Record<string, string>, ...options: string[]) {
  const network = await docker.create('network');
  const all = [
    ...[`--network=${network}`, `--hostname=${HOST}`, `--network-alias=${HOST}`, ...options],
    ...Object.entries(variables).map(([name, value]) => `--env=${name}=${value}`),
  ];
  return {
    async start(...command: string[]) {
      const container = await docker.start(all, command);
      await container.untilLog(/Kafka Server started/);
      return container;
    },
    /** By default, it sends one record and reads it. */
    use: (port: number, client: Partial<Exchange['client']>, what: Partial<Exchange> = {}) =>
      exchange(docker, {
        client: { brokers: [`${HOST}:${port}`], ...client },
        ...{ topic: 'orders', send: ['a'], network, ...what },
      }),
  };
}

const NO_RETRY = { retry: { retries: 0 } };
const READ = { send: [], count: 1 };

export const cases: readonly ImageCase[] = [
  {
    name: 'cp-kafka without its ZooKeeper has SASL_SSL and ACLs from mounted secrets',
    async run(docker) {
      const secrets = docker.dir({
        'keys.jks': JKS_KEYS,
        'trust.jks': JKS_TRUST,
        store: 'secret123\n',
        key: 'keysecret\n',
        'jaas.conf': `KafkaServer { ${PLAIN} user_admin="a" user_guest="b"; }; Client { };`,
      });
      const { start, use } = await broker(
        docker,
        {
          KAFKA_BROKER_ID: '5',
          KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
          KAFKA_ADVERTISED_LISTENERS: `SASL_SSL://${HOST}:9094`,
          KAFKA_SECURITY_INTER_BROKER_PROTOCOL: 'SASL_SSL',
          KAFKA_SASL_ENABLED_MECHANISMS: 'PLAIN',
          KAFKA_SSL_KEYSTORE_FILENAME: 'keys.jks',
          KAFKA_SSL_KEYSTORE_CREDENTIALS: 'store',
          KAFKA_SSL_KEY_CREDENTIALS: 'key',
          KAFKA_SSL_TRUSTSTORE_FILENAME: 'trust.jks',
          KAFKA_SSL_TRUSTSTORE_CREDENTIALS: 'store',
          KAFKA_OPTS: '-Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf',
          KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.auth.SimpleAclAuthorizer',
          KAFKA_SUPER_USERS: 'User:admin',
          KAFKA_METRIC_REPORTERS: 'io.confluent.metrics.reporter.ConfluentMetricsReporter',
          KAFKA_JMX_PORT: '9101',
        },
        `--volume=${secrets}:/etc/kafka/secrets:ro`,
      );
      match(await (await start()).logs(), /\[KafkaServer id=5\] started/);
      const as = (username: string, password: string) =>
        ({ ssl: { ca: AUTHORITY }, sasl: { mechanism: 'plain', username, password } }) as const;
      deepStrictEqual(await use(9094, as('admin', 'a')), ['a']);
      await rejects(use(9094, as('guest', 'b')), /Not authorized/);
    },
  },
  {
    name: 'cp-kafka starts with a stray variable of bitnami/kafka and a misspelt one for SASL',
    async run(docker) {
      const { start, use } = await broker(docker, {
        KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${HOST}:9093`,
        KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
        ALLOW_PLAINTEXT_LISTENER: 'yes',
        KAFKA_SSL_ENABLED_MECHANISMS: 'PLAIN',
      });
      match(await (await start()).logs(), /WARN .*KAFKA_SSL_ENABLED_MECHANISMS/);
      deepStrictEqual(await use(9093, {}), ['a']);
    },
  },
  {
    name: 'apache/kafka reads a mounted file, and a volume of root is an error with the fix',
    async run(docker) {
      const config = docker.dir({
        'server.properties': [
          ...['process.roles=broker,controller', 'node.id=3', 'num.partitions=4'],
          'listeners=PLAINTEXT://:19092,CONTROLLER://:9093',
          'advertised.listeners=PLAINTEXT://:19092',
          'controller.listener.names=CONTROLLER',
          `controller.quorum.bootstrap.servers=${HOST}:9093`,
        ].join('\n'),
      });
      const mount = `--volume=${config}:/mnt/shared/config`;
      const { start, use } = await broker(docker, { KAFKA_NUM_PARTITIONS: '2' }, mount);
      const container = await start('/etc/kafka/docker/run');
      deepStrictEqual(await use(19092, {}), ['a']);
      const describe =
        'kafka-topics.sh --bootstrap-server localhost:19092 --describe --topic orders';
      match(await container.sh(describe), /PartitionCount: 2\b.*Leader: 3\b/s);

      const refused = await docker.start([
        '--user=4321',
        `--volume=${docker.dir()}:/var/lib/kafka/data`,
      ]);
      notStrictEqual(await refused.exitCode(), 0);
      match(await refused.logs(), /Cannot write to the data directory.*chown -R 4321/s);
    },
  },
  {
    name: 'bitnami/kafka has its users and certificates, and keeps data and scripts in its volume',
    async run(docker) {
      const certificates = docker.dir({
        'kafka.keystore.key': SERVER.key,
        'kafka.keystore.pem': SERVER.cert,
        'kafka.truststore.pem': AUTHORITY,
      });
      const scripts = docker.dir({ 'once.sh': 'echo run >> /bitnami/kafka/runs' });
      const { start, use } = await broker(
        docker,
        {
          KAFKA_CFG_NODE_ID: '0',
          KAFKA_CFG_PROCESS_ROLES: 'controller,broker',
          KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: `0@${HOST}:9093`,
          KAFKA_CFG_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
          KAFKA_CFG_LISTENERS: 'CLIENT://:9092,CONTROLLER://:9093,SSL://:9094',
          KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,CLIENT:SASL_SSL,SSL:SSL',
          KAFKA_CFG_INTER_BROKER_LISTENER_NAME: 'SSL',
          KAFKA_CLIENT_USERS: 'alice',
          KAFKA_CLIENT_PASSWORDS: 'secret',
          KAFKA_TLS_TYPE: 'PEM',
        },
        `--volume=${await docker.create('volume')}:/bitnami/kafka`,
        `--volume=${certificates}:/opt/bitnami/kafka/config/certs:ro`,
        `--volume=${scripts}:/docker-entrypoint-initdb.d:ro`,
      );
      const first = await start('/opt/bitnami/scripts/kafka/run.sh');
      const ssl = { ca: AUTHORITY };
      const sasl = { mechanism: 'scram-sha-512', username: 'alice', password: 'secret' } as const;
      await use(9092, { ssl, sasl }, { count: 0 });
      await rejects(use(9094, { ssl, ...NO_RETRY }, READ));
      await docker.run('rm', '--force', first.id);
      const second = await start();
      deepStrictEqual(await use(9094, { ssl: { ...ssl, ...CLIENT } }, READ), ['a']);
      strictEqual(await second.sh('cat /bitnami/kafka/runs'), 'run');
    },
  },
  {
    name: 'wurstmeister/kafka creates topics, runs commands, and keeps the data in /kafka',
    async run(docker) {
      const { start, use } = await broker(
        docker,
        {
          KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
          HOSTNAME_COMMAND: 'hostname',
          KAFKA_PORT: '9099',
          KAFKA_CREATE_TOPICS: 'orders:2:1,prices:1:1:compact',
          KAFKA_AUTO_CREATE_TOPICS_ENABLE: 'false',
        },
        `--volume=${await docker.create('volume')}:/kafka`,
      );
      const first = await start('start-kafka.sh');
      match(await first.logs(), /\[KafkaServer id=1001\] started/);
      await use(9099, {}, { count: 0 });
      await docker.run('rm', '--force', first.id);
      await start();
      deepStrictEqual(await use(9099, {}, READ), ['a']);
    },
  },
];
