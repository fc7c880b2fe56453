/** What the image guarantees, whichever image it replaces. */
import { deepStrictEqual, match, ok, strictEqual } from 'node:assert';
import { chmodSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { freePort } from '../../support/free-port';
import { requireSuccess } from '../../support/process';
import { Container, type ImageCase, missingCompose } from './support/docker';
import { exchange } from './support/kafkajs';

const MAX_ADDED_BYTES = 25_000_000;
/** Prints the size of ottla, and of the packages of Debian that it adds. */
const ADDED_BYTES = `{
  du --summarize --block-size=1 /usr/lib/ottla
  dpkg-query --show --showformat '\${Installed-Size}000\\n' $(cat /usr/lib/ottla-packages)
} | awk '{ sum += $1 } END { print sum }'`;
/** Prints for each cache whether V8 accepts it. It runs before the launcher. */
const SPY = `const vm = require('node:vm');
vm.Script = class extends vm.Script {
  constructor(...args) {
    super(...args);
    console.error(args[1].filename, this.cachedDataRejected === false ? 'cached' : 'compiled');
  }
};`;
const START_COMMANDS = [
  '/etc/kafka/docker/run KAFKA_NODE_ID=7',
  '/__cacert_entrypoint.sh /etc/kafka/docker/run',
  'echo true >> /etc/confluent/docker/configure && /etc/confluent/docker/run',
  '. /etc/confluent/docker/bash-config\n/etc/confluent/docker/configure\n/etc/confluent/docker/launch\n',
  '/opt/bitnami/scripts/kafka/setup.sh; /entrypoint.sh /run.sh',
  'start-kafka.sh',
  'kafka-storage.sh format -t "$(kafka-storage.sh random-uuid)" -c config/server.properties && ' +
    'kafka-storage.sh info -c config/server.properties && ' +
    'kafka-server-start.sh config/server.properties',
  'bin/kafka-server-start.sh config/kraft/server.properties --override num.partitions=2',
];
const HEALTH = '/usr/lib/ottla/image/scripts/health';

const health = (container: Container): Promise<string> => container.sh(`${HEALTH}; echo $?`);
const untilWatching = (container: Container): Promise<void> =>
  container.until(
    'a check that watches the node',
    async () => (await container.sh('cat $OTTLA_READY_FILE.checked || true')) === 'watching',
  );

export const cases: readonly ImageCase[] = [
  {
    name: 'the image has no development tools, adds at most 25 MB, and protects its code',
    async run(docker) {
      const shell = await docker.start([], ['sleep', 'infinity']);
      strictEqual(await shell.sh('id -u'), '1000');
      const root = await docker.start(['--user=root'], ['sleep', 'infinity']);
      const names =
        'npm npx corepack yarn bin/gcc bin/g++ bin/make node.h esbuild typescript *-musl';
      const tests = names.split(' ').map((name) => `-path '*/${name}' -print -o`);
      strictEqual(await root.sh(`find / -xdev ${tests.join(' ')} -false`), '');
      strictEqual(await shell.sh('find /usr/lib/ottla -writable'), '');
      const added = Number(await shell.sh(ADDED_BYTES));
      ok(added > 0 && added <= MAX_ADDED_BYTES, `ottla adds ${added} bytes`);
      // Each native library must have survived the removal of unused files.
      const { dependencies } = require('../../../package.json');
      const lock = 'fs-native-extensions';
      // Of that package, ottla loads only the binary.
      const lockBinary = `${lock}/prebuilds/linux-${process.arch}/${lock}.node`;
      const modules = Object.keys(dependencies).map((name) => (name === lock ? lockBinary : name));
      const load = modules.map((name) => `require('${name}')`);
      await shell.sh(`cd /usr/lib/ottla && node -e "${load.join(';')}"`);
      await shell.sh('cd /usr/lib/ottla/dist && ls lz4.wasm snappy.wasm zstd.wasm');
    },
  },
  {
    name: 'the tools that health checks call are there',
    async run(docker) {
      const kafka = await docker.start();
      await kafka.untilHealth();
      await kafka.sh(`set -e
        nc -vz -w 1 localhost 9092
        timeout 60 sh -c '</dev/tcp/localhost/9092'
        ps aux | grep -v 'sh -c' | grep '[K]afka'
        netstat -ltn | awk '{ print $4 }' | grep :9092
        hostname -i
        ls /opt/bitnami/zookeeper/bin/zkServer.sh /opt/bitnami/scripts/zookeeper/healthcheck.sh
        busybox httpd -p 127.0.0.1:8081 -h /etc >/dev/null 2>&1
        curl -fsS localhost:8081/hostname
        wget -q --spider http://127.0.0.1:8081/hostname
        ./opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list
        /opt/bitnami/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list`);
    },
  },
  {
    name: 'health answers for any host, metrics for private ones, and one variable turns the console on',
    async run(docker) {
      const status = (container: Container, path: string, options = '') =>
        container.sh(`curl -s -o /dev/null -w '%{http_code}' ${options} localhost:8080${path}`);
      const plain = await docker.start();
      await plain.untilHealth();
      await plain.sh("netstat -ltn | grep -E '(0.0.0.0|::):8080 '");
      for (const path of ['/livez', '/readyz']) {
        strictEqual(await status(plain, path, "-H 'Host: kafka-0.example'"), '200');
      }
      strictEqual(await status(plain, '/metrics', "-H 'Host: kafka-0.kafka.default.svc'"), '200');
      strictEqual(await status(plain, '/metrics', "-H 'Host: kafka-0.example'"), '403');
      strictEqual(await status(plain, '/'), '404');

      const kafka = await docker.start(['--env=OTTLA_CONSOLE=true']);
      await kafka.untilHealth();
      const tokenOf = async () => [...(await kafka.logs()).matchAll(/#token=(\w+)/g)].at(-1)?.[1];
      const token = await tokenOf();
      match(await kafka.sh('curl -fsS localhost:8080/'), /<script/);
      strictEqual(await status(kafka, '/api/info'), '401');
      strictEqual(await status(kafka, '/api/info', `-H 'Authorization: Bearer ${token}'`), '200');
      await docker.run('restart', kafka.id);
      await kafka.until('another token', async () => (await tokenOf()) !== token);
    },
  },
  {
    name: 'a node and a script use the cached code, with any user and with limits',
    async run(docker) {
      const dir = docker.dir({ 'spy.js': SPY });
      const spy = [`--volume=${dir}:/spy`, '--env=NODE_OPTIONS=--require=/spy/spy.js'];
      const kafka = await docker.start([...spy, '--user=12345', '--memory=256m', '--cpus=1']);
      await kafka.untilHealth();
      match(await kafka.logs(), /command\.js cached/);
      const printed = await kafka.sh('kafka-topics --bootstrap-server localhost:9092 --list 2>&1');
      match(printed, /command\.js cached\n.*command\.cli-kafka-scripts\.js cached/);
    },
  },
  {
    name: 'the empty directories of the image do not keep a node from using the directory above them',
    async run(docker) {
      const dirs = '--env=KAFKA_LOG_DIRS=/var/lib/kafka,/bitnami/kafka/';
      const kafka = await docker.start(['--volume=/var/lib/kafka', dirs]);
      await kafka.untilLog(/Kafka Server started/);
    },
  },
  {
    name: 'a mounted directory of another user ends the container with a message',
    async run(docker) {
      const dir = docker.dir();
      chmodSync(dir, 0o555);
      const options = ['--user=12345', `--volume=${dir}:/var/lib/kafka/data`];
      const { exitCode, stderr } = await docker.complete(options);
      strictEqual(exitCode, 2);
      match(stderr, /\/var\/lib\/kafka\/data/);
    },
  },
  {
    name: 'the start scripts of all images run a node that stops cleanly on SIGTERM',
    async run(docker) {
      for (const command of START_COMMANDS) {
        const kafka = await docker.start(['--user=12345:12345'], ['bash', '-c', command]);
        await kafka.untilLog(/Kafka Server started/);
        await docker.run('stop', '--time=100', kafka.id);
        strictEqual(await kafka.exitCode(), 0, command);
      }
    },
  },
  {
    name: 'SIGTERM ends a node that is still loading, and a script that waits for a broker',
    async run(docker) {
      const dir = docker.dir({ 'slow.js': "console.log('loading'); for (;;);" });
      const slow = [`--volume=${dir}:/slow`, '--env=NODE_OPTIONS=--require=/slow/slow.js'];
      const list = ['kafka-topics', '--bootstrap-server=localhost:1', '--list'];
      for (const container of [await docker.start(slow), await docker.start([], list)]) {
        await container.untilLog(/loading|Retrying/);
        await docker.run('stop', '--time=100', container.id);
        strictEqual(await container.exitCode(), 143);
      }
    },
  },
  {
    name: 'the start scripts run the commands that people add to their steps',
    async run(docker) {
      for (const step of ['kafka/docker/configure', 'confluent/docker/ensure']) {
        const line = `sed -i '$a exit 42' /etc/${step} && /etc/${dirname(step)}/run`;
        const { exitCode } = await docker.complete(['--user=12345'], ['sh', '-c', line]);
        strictEqual(exitCode, 42, step);
      }
    },
  },
  {
    name: 'a command that people add to the step ensure finds the file with the settings',
    async run(docker) {
      const added = 'grep -q "^node.id *= *7" /etc/kafka/kafka.properties && exit 42; exit 1';
      const line = `echo '${added}' >> /etc/confluent/docker/ensure && /etc/confluent/docker/run`;
      const { exitCode } = await docker.complete(['--env=KAFKA_NODE_ID=7'], ['sh', '-c', line]);
      strictEqual(exitCode, 42);
    },
  },
  {
    name: 'a container is healthy only while its node runs, also after a restart',
    async run(docker) {
      const script = `until rm /tmp/go 2>/dev/null; do sleep 0.1; done
        /etc/kafka/docker/run & exec sleep infinity`;
      const kafka = await docker.start([], ['bash', '-c', script]);
      await kafka.sh('touch /tmp/go');
      await kafka.untilHealth();
      await kafka.sh('nc -z localhost 9092');
      await docker.run('kill', kafka.id);
      await docker.run('start', kafka.id);
      match(await health(kafka), /does not accept clients yet\.\n1$/);
      await kafka.sh('touch /tmp/go');
      await kafka.untilHealth();
      await kafka.sh('kill -9 $(cat $OTTLA_READY_FILE)');
      await kafka.untilHealth('unhealthy');
    },
  },
  {
    name: 'the health check becomes rare after the start, and fails while the node hangs',
    async run(docker) {
      const kafka = await docker.start();
      await untilWatching(kafka);
      strictEqual(await kafka.inspect('{{.State.Health.Status}}'), 'healthy');
      // The old time saves the wait for it.
      await kafka.sh('kill -STOP $(cat $OTTLA_READY_FILE); touch -d -1min $OTTLA_READY_FILE');
      strictEqual(await health(kafka), 'The node does not respond.\n1');
      await kafka.sh('kill -CONT $(cat $OTTLA_READY_FILE)');
      strictEqual(await health(kafka), '0');
    },
  },
  {
    name: 'a container stays healthy if the timeout of its health check is short',
    async run(docker) {
      const kafka = await docker.start(['--health-timeout=3s']);
      await untilWatching(kafka);
      const results = () => kafka.inspect('{{range .State.Health.Log}}{{.ExitCode}} {{end}}');
      await kafka.until('checks that pass again', async () => /-1 0 0/.test(await results()));
      strictEqual(await kafka.inspect('{{.State.Health.Status}}'), 'healthy');
    },
  },
  {
    name: '`docker compose up --wait` does not wait for containers that run no node',
    missing: missingCompose,
    async run(docker) {
      const project = docker.compose(`services:
        kafka: { image: $IMAGE }
        idle: { image: $IMAGE, command: sleep infinity }
        shell: { image: $IMAGE, entrypoint: /bin/bash, tty: true }
        topics:
          image: $IMAGE
          command: sh -c 'kafka-topics --bootstrap-server kafka:9092 --list; tail -f /dev/null'`);
      await project.run('up', '--wait');
    },
  },
  {
    name: 'a new container acknowledges a record (this case prints the figures)',
    isLong: true,
    async run(docker) {
      const port = await freePort();
      const program = join(__dirname, 'support/first-record.js');
      const start = [`--publish=${port}:9092`, `--label=${docker.label}`];
      const args = [program, `${port}`, ...start, `--env=OTTLA_PUBLISHED_PORT=${port}`];
      const finished = await docker.onHost(process.execPath, [...args, docker.image]);
      const { container, ms } = JSON.parse(requireSuccess(finished, 'first-record.js', []).stdout);
      const kafka = new Container(docker, container);
      await kafka.untilHealth();
      const size = await docker.run('image', 'inspect', '--format={{.Size}}', docker.image);
      const kibibytes = (field: string) =>
        kafka.sh(`awk '/${field}/ { print $2 }' /proc/$(cat $OTTLA_READY_FILE)/status`);
      const mb = (bytes: string | number): string => `${(Number(bytes) / 1e6).toFixed(1)} MB`;
      const figures = [
        `size ${mb(size)}, of which ottla adds ${mb(await kafka.sh(ADDED_BYTES))}`,
        `resident memory ${mb(1024 * Number(await kibibytes('VmRSS')))}`,
        `without shared files ${mb(1024 * Number(await kibibytes('RssAnon')))}`,
        `${ms} ms from \`docker run\` to the first acknowledged record`,
      ];
      process.stdout.write(`image: ${figures.join('; ')}\n`);
    },
  },
  {
    name: 'records in a volume survive SIGTERM, a new container, SIGKILL and a restart',
    async run(docker) {
      const [network, volume] = [await docker.create('network'), await docker.create('volume')];
      const options = [`--network=${network}`, '--network-alias=kafka'];
      const start = () => docker.start([...options, `--volume=${volume}:/var/lib/kafka/data`]);
      const topic = { client: { brokers: ['kafka:9092'] }, topic: 'orders', network };
      const first = await start();
      await first.untilHealth();
      await exchange(docker, { ...topic, send: ['a'], count: 0 });
      await docker.run('stop', '--time=100', first.id);
      strictEqual(await first.exitCode(), 0);
      const second = await start();
      await second.untilHealth();
      await exchange(docker, { ...topic, send: ['b'], count: 0 });
      await docker.run('kill', second.id);
      await docker.run('start', second.id);
      await second.untilHealth();
      deepStrictEqual(await exchange(docker, { ...topic, count: 2 }), ['a', 'b']);
    },
  },
];
