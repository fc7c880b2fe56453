/** Where the data goes: to the volume of the user, or else to an anonymous one. */
import { deepStrictEqual, match, strictEqual } from 'node:assert';
import { type ImageCase, missingCompose } from './support/docker';
import { exchange } from './support/kafkajs';

/** Where the volume is mounted, the user, and KAFKA_LOG_DIRS. */
const MOUNTS = [
  ['/var/lib/kafka/data', '12345', ''],
  ['/var/lib/kafka', '12345:12345', ''],
  ['/var/lib/kafka', '1000', '/var/lib/kafka/data'],
  ['/bitnami', '1001', ''],
  ['/bitnami/kafka', 'root', ''],
  ['/kafka', '12345', ''],
  ['/tmp/kraft-combined-logs', '12345:12345', ''],
];
const TOPICS = 'kafka-topics --bootstrap-server localhost:9092';

const withZooKeeper = (id: number) => `
  kafka${id}:
    image: $IMAGE
    depends_on: { zookeeper: { condition: service_healthy } }
    user: '1234${id}'
    read_only: true
    environment:
      KAFKA_BROKER_ID: ${id}
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_HOST_NAME: kafka${id}
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0`;

export const cases: readonly ImageCase[] = [
  {
    name: 'any user can keep data in a volume on the directory of any image, with a read-only root',
    async run(docker) {
      const volumes: string[] = [];
      for (const [dir, user, logDirs] of MOUNTS) {
        const volume = await docker.create('volume');
        volumes.push(`--volume=${volume}:/volumes/${volumes.length}`);
        const options = [`--user=${user}`, `--env=KAFKA_LOG_DIRS=${logDirs}`, '--read-only'];
        const kafka = await docker.start([...options, `--volume=${volume}:${dir}`]);
        await kafka.untilLog(/Kafka Server started/);
        await kafka.sh('/usr/lib/ottla/image/scripts/health');
        await docker.run('kill', kafka.id);
      }
      // Only another container shows what is in the volume itself, and not in one inside it.
      const find = ['find', '/volumes', '-name', 'meta.properties'];
      const { stdout } = await docker.complete(['--user=root', ...volumes], find);
      for (const [index, mount] of MOUNTS.entries()) {
        match(stdout, new RegExp(`^/volumes/${index}/`, 'm'), `no data in ${mount}`);
      }
    },
  },
  {
    name: 'without a volume in the file, data survives when Compose recreates the containers',
    missing: missingCompose,
    async run(docker) {
      const project = docker.compose(`services:
  single: { image: $IMAGE, environment: { KAFKA_NODE_ID: 1 } }
  zookeeper: { image: $IMAGE, environment: { ZOO_DATA_DIR: /data } }
${withZooKeeper(1)}
${withZooKeeper(2)}
      KAFKA_LOG_DIRS: /kafka/kafka-logs`);
      const sh = async (service: string, line: string) =>
        (await project.container(service)).sh(line);
      const { network } = project;
      const orders = { client: { brokers: ['kafka1:9092'] }, topic: 'orders', network };
      await project.run('up', '--wait');
      await sh('single', `${TOPICS} --create --topic prices`);
      await sh('kafka1', `${TOPICS} --create --topic orders --replica-assignment 1,2`);
      await exchange(docker, { ...orders, send: ['a', 'b'], count: 0 });
      await project.run('up', '--wait', '--force-recreate');
      strictEqual(await sh('single', `${TOPICS} --list`), 'prices');
      deepStrictEqual(await exchange(docker, { ...orders, count: 2 }), ['a', 'b']);

      await project.run('stop', 'single');
      const { id } = await project.container('single');
      const { stderr } = await docker.complete([`--volumes-from=${id}`, '--env=KAFKA_NODE_ID=2']);
      match(stderr, /belongs to node 1.*--renew-anon-volumes/);
    },
  },
];
