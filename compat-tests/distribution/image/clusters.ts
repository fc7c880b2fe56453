/** Several containers form one cluster: with KRaft, and with ottla in the place of ZooKeeper. */
import { deepStrictEqual, match, notStrictEqual, strictEqual } from 'node:assert';
import { type Docker, type ImageCase, missingCompose, type Project } from './support/docker';
import { exchange } from './support/kafkajs';

const IDS = [1, 2, 3];
const TOPICS = 'kafka-topics --bootstrap-server localhost:9092';

const kraftNode = (id: number) => `
  kafka${id}:
    image: $IMAGE
    environment:
      KAFKA_NODE_ID: ${id}
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9093,2@kafka2:9093,3@kafka3:9093
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka${id}:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_MIN_INSYNC_REPLICAS: 2
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0`;

const zooKeeperBroker = (id: number) => `
  kafka${id}:
    image: $IMAGE
    depends_on: { zookeeper: { condition: service_healthy } }
    environment:
      KAFKA_BROKER_ID: ${id}
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:32181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka${id}:9092
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0`;

const withSasl = (secret: string) => `
      OTTLA_ZOOKEEPER_SECRET: '${secret}'
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:SASL_PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_CLIENT_USERS: admin
      KAFKA_CLIENT_PASSWORDS: secret`;

function orders(docker: Docker, { network }: Project, host: string) {
  return (send: string[], count = 0) =>
    exchange(docker, {
      client: { brokers: [`${host}:9092`] },
      topic: 'orders',
      network,
      send,
      count,
    });
}

async function untilInSync(project: Project, service: string): Promise<void> {
  const container = await project.container(service);
  await container.until('three replicas in sync', async () => {
    const described = await container.sh(`${TOPICS} --describe --topic orders`);
    return described.match(/Isr: \d,\d,\d/g)?.length === 3;
  });
}

export const cases: readonly ImageCase[] = [
  {
    name: 'in a cluster of three containers, records survive if one is killed or replaced',
    missing: missingCompose,
    async run(docker) {
      const project = docker.compose(`services:${IDS.map(kraftNode).join('')}`);
      await project.run('up', '--wait');
      const second = await project.container('kafka2');
      await second.sh(`${TOPICS} --create --topic orders --partitions 3 --replication-factor 3`);
      await orders(docker, project, 'kafka2')(['a', 'b', 'c']);
      await project.run('kill', 'kafka1');
      // This container takes the IP address of the killed one, which returns with another.
      await docker.start([`--network=${project.network}`], ['sleep', 'infinity']);
      strictEqual((await orders(docker, project, 'kafka2')(['d'], 4)).join(''), 'abcd');
      await project.run('start', 'kafka1');
      await untilInSync(project, 'kafka2');
      await project.run('rm', '--stop', '--force', '--volumes', 'kafka3');
      await project.run('up', '--wait');
      await untilInSync(project, 'kafka3');
      await project.run('kill', 'kafka2');
      strictEqual((await orders(docker, project, 'kafka3')(['e'], 5)).join(''), 'abcde');
    },
  },
  {
    name: 'brokers of the ZooKeeper era form a cluster if ZooKeeper has the image too',
    missing: missingCompose,
    async run(docker) {
      const project = docker.compose(`services:
  zookeeper:
    image: $IMAGE
    environment: { ZOOKEEPER_CLIENT_PORT: 32181 }
    healthcheck:
      interval: 1s
      retries: 100
      test: >-
        nc -z localhost 32181 && echo ruok | nc -w 9 localhost 32181 | grep imok &&
        zkServer.sh status && cub zk-ready localhost:32181 9 && zookeeper-shell localhost:32181 ls /
${IDS.map(zooKeeperBroker).join('')}`);
      await project.run('up', '--wait');
      const zookeeper = await project.container('zookeeper');
      match(await zookeeper.sh('zookeeper-shell localhost:32181 ls /brokers/ids'), /\[1, 2, 3]/);
      const create = '--create --topic orders --partitions 3 --replication-factor 3';
      await zookeeper.sh(`kafka-topics --zookeeper zookeeper:32181 ${create}`);
      await orders(docker, project, 'kafka2')(['a', 'b', 'c']);
      await project.run('kill', 'zookeeper');
      await project.run('start', 'zookeeper');
      await project.run('kill', 'kafka1');
      strictEqual((await orders(docker, project, 'kafka2')(['d'], 4)).join(''), 'abcd');
      await project.run('start', 'kafka1');
      await untilInSync(project, 'kafka2');
    },
  },
  {
    name: 'brokers with SASL and ZooKeeper name the secret that they need, and join with it',
    missing: missingCompose,
    async run(docker) {
      const file = (secret: string) => `services:
  zookeeper:
    image: $IMAGE
    environment: { ZOOKEEPER_CLIENT_PORT: 32181, OTTLA_ZOOKEEPER_SECRET: '${secret}' }
${[1, 2].map((id) => zooKeeperBroker(id) + withSasl(secret)).join('')}`;
      const without = docker.compose(file(''));
      await without.run('up', '--detach');
      const refused = await without.container('kafka1');
      notStrictEqual(await refused.exitCode(), 0);
      match(await refused.logs(), /OTTLA_ZOOKEEPER_SECRET .* ZooKeeper services, on all brokers/);
      const project = docker.compose(file('sixteen or more characters'));
      await project.run('up', '--wait');
      const runWithoutSecret = async (line: string) =>
        (await docker.complete([`--network=${project.network}`], ['sh', '-c', line])).stdout;
      match(await runWithoutSecret('zookeeper-shell zookeeper:32181 ls /brokers/ids'), /\[1, 2]/);
      const join = '{"kind":"join","chroot":"","address":"a","settings":{}}';
      match(
        await runWithoutSecret(`echo '${join}' | nc -w 60 zookeeper 32181`),
        /"The service requires/,
      );
    },
  },
  {
    name: 'only a container without settings opens the port of ZooKeeper, and says so',
    async run(docker) {
      for (const options of [[], ['--env=KAFKA_NUM_PARTITIONS=2']]) {
        const container = await docker.start(options);
        await container.untilLog(/Kafka Server started/);
        const isBare = options.length === 0;
        strictEqual((await container.sh('netstat -ltn')).includes(':2181'), isBare);
        strictEqual(/replaces ZooKeeper on port 2181/.test(await container.logs()), isBare);
      }
    },
  },
  {
    name: 'a single broker keeps its records if ZooKeeper has no volume, and if it is gone',
    missing: missingCompose,
    async run(docker) {
      const project = docker.compose(`
volumes: { data: }
services:
  zookeeper: { image: $IMAGE }
  kafka:
    image: $IMAGE
    volumes: ['data:/kafka']
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_HOST_NAME: kafka
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0`);
      await project.run('up', '--wait', 'zookeeper');
      await project.run('up', '--wait');
      await orders(docker, project, 'kafka')(['a']);
      await project.run('down');
      await project.run('up', '--wait');
      await orders(docker, project, 'kafka')(['b']);
      await project.run('down');
      await project.run('up', '--wait', 'kafka');
      deepStrictEqual(await orders(docker, project, 'kafka')(['c'], 3), ['a', 'b', 'c']);
    },
  },
];
