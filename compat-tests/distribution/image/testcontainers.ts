/** The Kafka modules of Testcontainers, with only the name of the image changed. */
import { deepStrictEqual, match, strictEqual } from 'node:assert';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { kafkaJars, missingJars, missingKafka, QUICK_JVM } from '../../support/apache-kafka';
import { cacheDir, installOnce } from '../../support/cache';
import { createCa, createCertificate, openssl } from '../../support/certificates';
import { confluentPython, missingConfluentKafka } from '../../support/confluent-kafka';
import { buildGoProgram } from '../../support/go';
import { requireSuccess, runOrThrow } from '../../support/process';
import { NEW_NODE } from '../../testing/embed/examples';
import { missingNode, nodeProgram } from '../../testing/embed/node-versions';
import { QUIET_ENV, ROOT } from '../../testing/embed/project';
import type { Docker, ImageCase } from './support/docker';
import { exchange } from './support/kafkajs';

const PROGRAMS = join(__dirname, 'testcontainers');
/** The version for Go is in go.mod. */
const VERSIONS = { node: '12.2.0', java: '2.0.5', python: '4.15.0' };
const REDPANDA_MODULE = '@testcontainers/redpanda@12.1.0';
const timeoutMs = 600_000;

const cacheOf = (language: keyof typeof VERSIONS): string =>
  cacheDir(
    `testcontainers-${language}-${VERSIONS[language]}${language === 'node' ? '-redpanda' : ''}`,
  );

export const cases: readonly ImageCase[] = [
  {
    name: 'Testcontainers for Node.js: default, withKraft, withSaslSslListener, a network and Redpanda',
    missing: async () => (await missingNode(NEW_NODE)) ?? missingNodeModule(),
    async run(docker) {
      const args = [join(PROGRAMS, 'node.cjs'), docker.image, await keyStores(docker)];
      const NODE_PATH = [cacheOf('node'), ROOT].map((path) => join(path, 'node_modules'));
      const env = { ...QUIET_ENV, NODE_PATH: NODE_PATH.join(delimiter) };
      await runProgram(docker, nodeProgram(NEW_NODE), args, env);
    },
  },
  {
    name: 'Testcontainers for Java: all three containers, withListener, PLAIN, SCRAM and ACLs',
    isLong: true,
    matrix: 'Testcontainers',
    missing: async () =>
      (await missingKafka()) ??
      missingJars(cacheOf('java'), [['org.testcontainers', 'testcontainers-kafka', VERSIONS.java]]),
    async run(docker) {
      const jars = [join(cacheOf('java'), 'libs/*'), join(kafkaJars, '*')].join(delimiter);
      const options = [...QUICK_JVM, '-cp', jars];
      await runProgram(docker, 'java', [...options, join(PROGRAMS, 'Modules.java'), docker.image]);
    },
  },
  {
    name: 'Testcontainers for Python: ZooKeeper and with_kraft, also with SASL and the control port',
    isLong: true,
    matrix: 'Testcontainers',
    missing: async () => (await missingConfluentKafka()) ?? missingPythonModule(),
    async run(docker) {
      const args = [join(PROGRAMS, 'python.py'), docker.image];
      await runProgram(docker, confluentPython, args, { PYTHONPATH: cacheOf('python') });
    },
  },
  {
    name: 'Testcontainers for Go: default and WithClusterID',
    isLong: true,
    matrix: 'Testcontainers',
    missing: missingGoProgram,
    run: (docker) => runProgram(docker, join(goDir(), 'program'), [docker.image]),
  },
  ...[
    { who: 'Node.js and Java', path: '/tmp/testcontainers_start.sh', shell: '' },
    { who: 'Go', path: '/usr/sbin/testcontainers_start.sh', shell: 'bash ' },
    { who: 'Python', path: '/tc-start.sh', shell: 'sh ' },
  ].map(({ who, path, shell }) => ({
    name: `the start script of Testcontainers for ${who} runs only when Docker has copied all of it`,
    isLong: who !== 'Node.js and Java',
    matrix: 'start scripts',
    async run(docker: Docker) {
      const container = await docker.start([], loop(path, shell));
      const cwd = docker.dir({ [path]: `#!/bin/bash\n${'#'.repeat(2_100_000)}\nexit 7\n` });
      // Docker gets the end a second late, as on a busy machine. The part before it is larger than
      // all buffers, so Docker has created the file by then.
      const copy = `tar -cf script.tar ${path.slice(1)}
        { head -c 2000000 script.tar; sleep 1; tail -c +2000001 script.tar; } | docker cp - "$0":/`;
      await runProgram(docker, 'sh', ['-c', copy, container.id], {}, cwd);
      strictEqual(await container.exitCode(), 7);
    },
  })),
  {
    // The crate takes minutes to compile, so this repeats what it does in version 0.15.
    name: 'the steps of kafka::apache in Testcontainers for Rust start a broker',
    async run(docker) {
      const path = '/opt/kafka/testcontainers_start.sh';
      const network = await docker.create('network');
      const variables = [
        'CLUSTER_ID=5L6g3nShT-eMCtK--X86sw',
        'KAFKA_BROKER_ID=1',
        'KAFKA_PROCESS_ROLES=broker,controller',
        'KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094',
        'KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,BROKER://localhost:9092',
        'KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
        'KAFKA_INTER_BROKER_LISTENER_NAME=BROKER',
        'KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER',
        'KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9094',
        'KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1',
      ].map((variable) => `--env=${variable}`);
      const container = await docker.start(
        [...variables, `--network=${network}`, '--network-alias=kafka', '--entrypoint=bash'],
        ['-c', `until [ -f ${path} ]; do sleep 0.1; done; chmod 755 ${path} && ${path}`],
      );
      const advertised =
        'KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092,BROKER://localhost:9093';
      const script = `#!/usr/bin/env bash\nexport ${advertised}\n/etc/kafka/docker/run`;
      await container.sh(`echo '${script}' > ${path}`);
      await container.untilLog(/Kafka Server started/);
      // The module reads only standard output.
      match(await docker.run('logs', container.id), /Kafka Server started/);
      const what = { client: { brokers: ['kafka:9092'] }, topic: 'orders', network, send: ['a'] };
      deepStrictEqual(await exchange(docker, what), ['a']);
    },
  },
  {
    name: 'the shells of Testcontainers do not keep SIGTERM from the broker',
    async run(docker) {
      const path = '/tmp/testcontainers_start.sh';
      const container = await docker.start([], loop(path, ''));
      const script = '#!/bin/bash\ntrap : TERM\n/etc/kafka/docker/run\necho "ended with $?"\n';
      const dir = docker.dir({ 'start.sh': script });
      await docker.run('cp', join(dir, 'start.sh'), `${container.id}:${path}`);
      await container.untilHealth();
      await docker.run('stop', '--time=60', container.id);
      strictEqual(await container.exitCode(), 143);
      match(await container.logs(), /ended with 0/);
    },
  },
];

const loop = (path: string, shell: string): string[] => [
  ...['sh', '-c'],
  `while [ ! -f ${path} ]; do sleep 0.1; done; ${shell}${path}`,
];

async function runProgram(
  docker: Docker,
  program: string,
  args: readonly string[],
  variables: Readonly<Record<string, string>> = {},
  cwd = ROOT,
): Promise<void> {
  // Both would pull an image.
  const offline = { TESTCONTAINERS_RYUK_DISABLED: 'true', TESTCONTAINERS_CHECKS_DISABLE: 'true' };
  // In a container, the modules would look for published ports at its gateway.
  const host = {
    TESTCONTAINERS_HOST_OVERRIDE: 'localhost',
    TESTCONTAINERS_CONNECTION_MODE: 'docker_host',
  };
  const options = { env: { ...offline, ...host, ...variables }, cwd, timeoutMs };
  requireSuccess(await docker.onHost(program, args, options), program, args);
}

/** Returns a directory with ca.pem, keystore.pfx and truststore.pfx. */
async function keyStores(docker: Docker): Promise<string> {
  const dir = docker.dir();
  const ca = await createCa(dir);
  const { key, certificate } = await createCertificate(dir, 'broker');
  const stores = {
    keystore: ['-inkey', key, '-in', certificate],
    truststore: ['-nokeys', '-in', ca],
  };
  for (const [name, content] of Object.entries(stores)) {
    const output = ['-out', join(dir, `${name}.pfx`), '-passout', `pass:${name}Password`];
    await openssl('pkcs12', '-export', ...content, ...output);
  }
  return dir;
}

function missingNodeModule(): Promise<string | undefined> {
  const cwd = cacheOf('node');
  return installOnce('Testcontainers for Node.js', cwd, async () => {
    mkdirSync(cwd, { recursive: true });
    const names = ['testcontainers', '@testcontainers/kafka'];
    const packages = names.map((name) => `${name}@${VERSIONS.node}`).concat(REDPANDA_MODULE);
    const options = ['--prefix', cwd, '--ignore-scripts', '--omit=optional', '--no-audit'];
    await runOrThrow('npm', ['install', ...options, ...packages], { cwd, timeoutMs });
  });
}

function missingPythonModule(): Promise<string | undefined> {
  return installOnce('Testcontainers for Python', cacheOf('python'), async () => {
    const install = ['-m', 'pip', 'install', '--no-compile', '--target', cacheOf('python')];
    await runOrThrow(confluentPython, [...install, `testcontainers==${VERSIONS.python}`], {
      timeoutMs,
    });
  });
}

function goDir(): string {
  const hash = createHash('sha256');
  for (const name of ['main.go', 'go.sum']) hash.update(readFileSync(join(PROGRAMS, 'go', name)));
  return cacheDir(`testcontainers-go-${hash.digest('hex').slice(0, 8)}`);
}

function missingGoProgram(): Promise<string | undefined> {
  const program = { sourceDir: join(PROGRAMS, 'go'), file: join(goDir(), 'program') };
  return buildGoProgram('Testcontainers for Go', program);
}
