/** Volumes with the paths and owners that other images leave. Each printed command must work. */
import { match, notStrictEqual, strictEqual } from 'node:assert';
import type { Container, Docker, ImageCase } from './support/docker';

const TOPICS = 'kafka-topics --bootstrap-server localhost:9092 --list';
const STARTED = /Kafka Server started/;

/** Runs a line of shell as root, in a volume that the image has not prepared. */
async function volumeAt(docker: Docker, path: string, line: string, name?: string) {
  const source = name ?? (await docker.create('volume'));
  const options = ['--user=0', `--volume=${source}:/volume`, '--workdir=/volume'];
  strictEqual((await docker.complete(options, ['sh', '-ec', line])).exitCode, 0);
  return `--volume=${source}:${path}`;
}

/** What Kafka 2.8.1 leaves, as far as it matters. */
const withZooKeeper = (dir: string, owner: string) =>
  `mkdir -p ${dir}/orders-0; echo old >${dir}/orders-0/0.log; touch ${dir}/.lock
   printf 'broker.id=1\\nversion=0\\n' >${dir}/meta.properties; chown -R ${owner} ${dir}`;

/** No image can be pulled here, but ottla's image is a Debian too. */
async function runPrintedCommand(docker: Docker, container: Container): Promise<void> {
  const [, options = '', command = ''] =
    /docker (run .*) debian ([^"\n]*)/.exec(await container.logs()) ?? [];
  await docker.run(...options.split(' '), docker.image, ...command.split(' '));
}

async function startAfterCommand(docker: Docker, options: readonly string[]): Promise<Container> {
  const refused = await docker.start(options);
  notStrictEqual(await refused.exitCode(), 0);
  await runPrintedCommand(docker, refused);
  const container = await docker.start(options);
  await container.untilLog(STARTED);
  return container;
}

export const cases: readonly ImageCase[] = [
  {
    name: "the topics in a volume of Bitnami's user are served after the printed command",
    async run(docker) {
      const volume = await volumeAt(docker, '/bitnami', 'install -d -m 775 kafka kafka/data');
      const options = [volume, '--env=KAFKA_CFG_NODE_ID=0'];
      const first = await docker.start([
        ...options,
        '--user=1001:0',
        '--env=KAFKA_CREATE_TOPICS=orders:1:1',
      ]);
      await first.untilLog(STARTED);
      await docker.run('stop', first.id);
      strictEqual(await (await startAfterCommand(docker, options)).sh(TOPICS), 'orders');
    },
  },
  {
    name: 'topics of a broker with ZooKeeper stay as they are, and the printed command works',
    async run(docker) {
      for (const [path, dir, owner, source] of [
        ['/kafka', 'kafka-logs-3f2a9c', '0:0', undefined],
        ['/bitnami/kafka', 'data', '1001:0', docker.dir()],
        ['/var/lib/kafka/data', '.', '1000:1000', undefined],
      ] as const) {
        const container = await startAfterCommand(docker, [
          await volumeAt(docker, path, withZooKeeper(dir, owner), source),
          ...['--env=KAFKA_ZOOKEEPER_CONNECT=zookeeper', '--env=KAFKA_BROKER_ID=1'],
        ]);
        match(await container.logs(), /WARN the topics of a broker with ZooKeeper are not served/);
        strictEqual(await container.sh(`${TOPICS}; cat ${path}/${dir}/orders-0/0.log`), 'old');
      }
    },
  },
  {
    name: "the substitute starts on ZooKeeper's own volume, and uses it after the printed command",
    async run(docker) {
      const line = 'install -d -o 1001 zookeeper/data/version-2';
      const options = [await volumeAt(docker, '/bitnami', line), '--env=ALLOW_ANONYMOUS_LOGIN=yes'];
      const first = await docker.start(options);
      await first.untilLog(/binding to port/);
      const join = '{"kind":"join","chroot":"","address":"a","settings":{}}';
      const clusterId = async () =>
        JSON.parse(await first.sh(`echo '${join}' | nc -w 60 localhost 2181`)).admission.clusterId;
      const before = await clusterId();
      await runPrintedCommand(docker, first);
      await docker.run('restart', first.id);
      await first.untilLog(/binding to port.*binding to port/s);
      strictEqual(await clusterId(), before);
      match(await first.sh('ls /bitnami/ottla'), /clusters\.json/);
    },
  },
];
